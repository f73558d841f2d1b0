#include "results/inf-append-journal.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/record/inf-field-filename.h"
#include "common/record/inf-message.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-local-file.h"
#include "results/inf-result-file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/* An export stages the output, and saves a pending entry. It then renames a new file into place, or
 * appends to an existing one and removes the staged file. After a crash, a pending entry counts if
 * its staged file is gone, or if the end of the local file has the lines. */

typedef struct
{
  char *directory; /* the destination, without symbolic links */
  guint64 inode;   /* of that directory */
  char *path;
  InfAppend append;
  gboolean is_pending; /* the lines may not have arrived */
} Entry;

struct _InfAppendJournal
{
  GPtrArray *entries;
  char *file;
  char *staging_name;
  InfProvenance *provenance;
  gboolean has_changed; /* since @file was written */
};

static const InfField entry_fields[] = {
  { "directory", INF_FILENAME (Entry, directory) },
  { "inode", INF_UINT64 (Entry, inode) },
  { "path", INF_STRING (Entry, path) },
  { "content", INF_RECORD (Entry, append.content, inf_object_type) },
  { "output", INF_RECORD (Entry, append.output, inf_object_type) },
  { "pending", INF_BOOLEAN (Entry, is_pending) },
  { "origin", INF_RECORD (Entry, append.origin, inf_object_type), .flags = INF_FIELD_OPTIONAL },
  { "in-place", INF_BOOLEAN (Entry, append.is_in_place), .flags = INF_FIELD_OPTIONAL },
  { "local-bytes", INF_UINT64 (Entry, append.local_bytes), .flags = INF_FIELD_OPTIONAL },
  { "part-offset", INF_UINT64 (Entry, append.part_offset), .flags = INF_FIELD_OPTIONAL },
};
static const InfRecordType entry_type = { "appended file", INF_FIELDS (Entry, entry_fields) };

static void
clear_journal (gpointer record)
{
  InfAppendJournal *journal = record;

  g_free (journal->file);
  g_free (journal->staging_name);
  inf_provenance_unref (journal->provenance);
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
 * @provenance: (nullable)
 *
 * Returns: (transfer full) (nullable): the settled journal
 */
InfAppendJournal *
inf_append_journal_open (const char *result_dir, const char *staging_name,
                         InfProvenance *provenance, GError **error)
{
  g_autofree char *file = g_build_filename (result_dir, INF_JOB_PATH_OWN_PREFIX "appended", NULL);
  g_autoptr (InfAppendJournal) journal = load (file, error);

  if (!journal)
    return NULL;
  journal->file = g_steal_pointer (&file);
  journal->staging_name = g_strdup (staging_name);
  journal->provenance = inf_provenance_ref (provenance);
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
         && inf_result_file_starts_with (fd, &entry->append.content);
}

/* Returns: (nullable): the last delivery to the file @fd, at @path in @directory */
const InfAppend *
inf_append_journal_find (const InfAppendJournal *journal, const char *directory, const char *path,
                         int fd)
{
  for (guint i = journal->entries->len; i > 0; i--)
    {
      const Entry *entry = journal->entries->pdata[i - 1];

      if (describes_file (entry, directory, path, fd))
        return &entry->append;
    }
  return NULL;
}

/* Adds a pending entry. Call inf_append_journal_save() before changing the file. */
gboolean
inf_append_journal_add (InfAppendJournal *journal, const char *directory, const char *path,
                        const InfAppend *append, GError **error)
{
  g_autofree char *file = g_build_filename (directory, path, NULL);
  const Entry entry = {
    .directory = (char *)directory,
    .inode = read_inode (directory),
    .path = (char *)path,
    .append = *append,
    .is_pending = TRUE,
  };

  if (append->is_in_place
      && !inf_provenance_begin_append (journal->provenance, file, journal->staging_name,
                                       append->local_bytes, error))
    return FALSE;
  inf_record_list_add (journal->entries, &entry_type, &entry);
  journal->has_changed = TRUE;
  return TRUE;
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

/* Appends the bytes of @lines from @offset on to the file of @entry, and syncs it. */
static gboolean
complete_lines (const Entry *entry, int dir_fd, GBytes *lines, gsize offset, GError **error)
{
  g_autoptr (GBytes) rest
      = g_bytes_new_from_bytes (lines, offset, g_bytes_get_size (lines) - offset);
  inf_autofd int fd = inf_result_file_open_to_append (dir_fd, entry->path, error);

  if (fd < 0 || !inf_local_file_append (fd, rest, entry->path, error))
    return FALSE;
  if (fsync (fd) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write '%s'", entry->path);
  return TRUE;
}

/* Finds out whether the export of the pending @entry had begun to append to the local file. If so,
 * this completes the work, and removes the staged file. */
static gboolean
resume_append (InfAppendJournal *journal, const Entry *entry, GError **error)
{
  const InfAppend *append = &entry->append;
  g_autofree char *staged = g_build_filename (journal->staging_name, entry->path, NULL);
  inf_autofd int dir_fd = open (entry->directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
  inf_autofd int output_fd = inf_result_file_open (dir_fd, staged, NULL);
  inf_autofd int local_fd = inf_result_file_open (dir_fd, entry->path, NULL);

  if (output_fd < 0 || local_fd < 0 || !inf_result_file_starts_with (output_fd, &append->output))
    return TRUE;
  g_autoptr (GBytes) lines = inf_result_file_map (output_fd, append->part_offset, error);
  if (!lines)
    return FALSE;

  /* Another job may have appended the same lines since. */
  g_autofree char *file = g_build_filename (entry->directory, entry->path, NULL);
  guint64 end = inf_provenance_get_append_end (journal->provenance, file, journal->staging_name);
  gsize written_bytes = inf_local_file_count_appended (local_fd, append->local_bytes, end, lines);
  if (written_bytes == 0)
    return TRUE;
  if (!complete_lines (entry, dir_fd, lines, written_bytes, error))
    return FALSE;
  if (!inf_result_file_unlink (dir_fd, staged, 0))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot remove '%s'", staged);
  return TRUE;
}

/* Finds out whether the lines of the pending @entry have arrived, and returns whether the entry
 * stays. If that is certain, this adds the entry's path and directory to @confirmed. */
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

  for (guint i = 0; i < journal->entries->len; i++)
    {
      const Entry *entry = journal->entries->pdata[i];

      if (entry->is_pending && entry->append.is_in_place && !resume_append (journal, entry, error))
        return FALSE;
    }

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
