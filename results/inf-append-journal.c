#include "results/inf-append-journal.h"

#include "common/inf-dir.h"
#include "common/record/inf-field-filename.h"
#include "common/record/inf-message.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-result-file.h"

#include <sys/stat.h>

/* An export builds the extended file in its staging folder, saves a pending entry, and renames the
 * file into place. The rename is the commit: after a crash, a pending entry counts only if its
 * staged file is gone. */

typedef struct
{
  char *directory; /* the destination, without symbolic links */
  guint64 inode;   /* of that directory */
  char *path;
  InfObject content;   /* the whole file, including the job's part */
  InfObject output;    /* the version of the output that the part is from, which may grow */
  gboolean is_pending; /* the rename may not have happened */
} Entry;

struct _InfAppendJournal
{
  GPtrArray *entries;
  char *file;
  char *staging_name;
  gboolean has_changed; /* since @file was written */
};

static const InfField entry_fields[] = {
  { "directory", INF_FILENAME (Entry, directory) },
  { "inode", INF_UINT64 (Entry, inode) },
  { "path", INF_STRING (Entry, path) },
  { "content", INF_RECORD (Entry, content, inf_object_type) },
  { "output", INF_RECORD (Entry, output, inf_object_type) },
  { "pending", INF_BOOLEAN (Entry, is_pending) },
};
static const InfRecordType entry_type = { "appended file", INF_FIELDS (Entry, entry_fields) };

static void
clear_journal (gpointer record)
{
  InfAppendJournal *journal = record;

  g_free (journal->file);
  g_free (journal->staging_name);
}

static const InfField journal_fields[] = {
  { "entries", INF_LIST (InfAppendJournal, entries, entry_type), .max = G_MAXINT32 },
};
static const InfRecordType journal_type
    = { "append journal", INF_FIELDS (InfAppendJournal, journal_fields),
        .max_size_bytes = G_MAXINT32, .clear = clear_journal };

/* Returns: (transfer full) (nullable): the journal in @file, or an empty one if that is missing */
static InfAppendJournal *
load (const char *file, GError **error)
{
  char *data;
  gsize size_bytes;

  if (!g_file_test (file, G_FILE_TEST_EXISTS))
    return inf_record_new (&journal_type);
  if (!g_file_get_contents (file, &data, &size_bytes, error))
    return NULL;

  g_autoptr (GBytes) bytes = g_bytes_new_take (data, size_bytes);
  return inf_message_decode (&journal_type, bytes, error);
}

/**
 * inf_append_journal_open:
 * @result_dir: the result's folder, which the caller has locked
 * @staging_name: the name of the result's staging folder in any destination
 *
 * Returns: (transfer full) (nullable): the settled journal
 */
InfAppendJournal *
inf_append_journal_open (const char *result_dir, const char *staging_name, GError **error)
{
  g_autofree char *file = g_build_filename (result_dir, INF_JOB_PATH_OWN_PREFIX "appended", NULL);
  g_autoptr (InfAppendJournal) journal = load (file, error);

  if (!journal)
    return NULL;
  journal->file = g_steal_pointer (&file);
  journal->staging_name = g_strdup (staging_name);
  if (!inf_append_journal_settle (journal, error))
    return NULL;
  return g_steal_pointer (&journal);
}

static guint64
read_inode (const char *directory)
{
  struct stat info;

  if (stat (directory, &info) != 0)
    return 0;
  return info.st_ino;
}

/* Returns whether @entry is about the file @fd, which is at @path in @directory. */
static gboolean
describes_file (const Entry *entry, const char *directory, const char *path, int fd)
{
  if (!g_str_equal (entry->path, path))
    return FALSE;
  if (g_str_equal (entry->directory, directory))
    return TRUE;
  /* A directory that was moved is recognized by its inode and by the file's content. */
  return entry->inode == read_inode (directory)
         && inf_result_file_starts_with (fd, &entry->content);
}

/* Returns: (nullable): the last version of the output whose lines the file @fd, at @path in
 *   @directory, has received */
const InfObject *
inf_append_journal_find (const InfAppendJournal *journal, const char *directory, const char *path,
                         int fd)
{
  for (guint i = journal->entries->len; i > 0; i--)
    {
      const Entry *entry = journal->entries->pdata[i - 1];

      if (describes_file (entry, directory, path, fd))
        return &entry->output;
    }
  return NULL;
}

/* Adds a pending entry. Call inf_append_journal_save() before renaming the file with @content. */
void
inf_append_journal_add (InfAppendJournal *journal, const char *directory, const char *path,
                        const InfObject *output, const InfObject *content)
{
  const Entry entry = {
    .directory = (char *)directory,
    .inode = read_inode (directory),
    .path = (char *)path,
    .content = *content,
    .output = *output,
    .is_pending = TRUE,
  };

  inf_record_list_add (journal->entries, &entry_type, &entry);
  journal->has_changed = TRUE;
}

/* Forgets which lines the files at the absolute @paths, a set, have received. */
void
inf_append_journal_forget (InfAppendJournal *journal, GHashTable *paths)
{
  for (guint i = journal->entries->len; i > 0; i--)
    {
      const Entry *entry = journal->entries->pdata[i - 1];
      g_autofree char *path = g_build_filename (entry->directory, entry->path, NULL);

      if (!g_hash_table_contains (paths, path))
        continue;
      g_ptr_array_remove_index (journal->entries, i - 1);
      journal->has_changed = TRUE;
    }
}

gboolean
inf_append_journal_save (InfAppendJournal *journal, GError **error)
{
  if (!journal->has_changed)
    return TRUE;

  g_autoptr (GBytes) bytes = inf_message_encode (&journal_type, journal);
  gsize size_bytes;
  const char *data = g_bytes_get_data (bytes, &size_bytes);
  if (!g_file_set_contents_full (journal->file, data, (gssize)size_bytes,
                                 G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, 0600,
                                 error))
    return FALSE;
  journal->has_changed = FALSE;
  return TRUE;
}

/* Finds out whether the rename of the pending @entry has happened, and returns whether the entry
 * stays. If the rename is certain, this adds the entry's path and directory to @confirmed. */
static gboolean
settle_entry (InfAppendJournal *journal, Entry *entry, GHashTable *confirmed)
{
  g_autofree char *staging = g_build_filename (entry->directory, journal->staging_name, NULL);

  entry->is_pending = FALSE;
  journal->has_changed = TRUE;
  if (inf_dir_has_entry (staging, entry->path))
    return FALSE;
  if (g_file_test (staging, G_FILE_TEST_EXISTS))
    g_hash_table_insert (confirmed, entry->path, entry->directory);
  else
    {
      /* The user has removed the staging folder. Without a directory, the entry will match only a
       * file that has its content. */
      entry->directory[0] = '\0';
    }
  return TRUE;
}

/* Confirms or drops the pending entries. The staging folder may be removed only after that. */
gboolean
inf_append_journal_settle (InfAppendJournal *journal, GError **error)
{
  g_autoptr (GHashTable) confirmed = g_hash_table_new (g_str_hash, g_str_equal);

  /* The newest entries come first, because they make older ones for the same file obsolete. */
  for (guint i = journal->entries->len; i > 0; i--)
    {
      Entry *entry = journal->entries->pdata[i - 1];
      gboolean stays;

      if (entry->is_pending)
        stays = settle_entry (journal, entry, confirmed);
      else
        stays = g_strcmp0 (g_hash_table_lookup (confirmed, entry->path), entry->directory) != 0;
      if (!stays)
        g_ptr_array_remove_index (journal->entries, i - 1);
    }
  return inf_append_journal_save (journal, error);
}
