#include "discovery/files/inf-folder-index.h"

#include "common/inf-error.h"
#include "common/record/inf-field-filename.h"
#include "discovery/files/inf-file-messages.h"

#include <string.h>
#include <sys/stat.h>

#define MAX_FILES 100000
/* After running this long, a scan of the shared folders hashes no further files, so that those
 * hashed so far become available. */
#define SCAN_US (2 * G_USEC_PER_SEC)
/* A file that changed this recently is left for the next scan. It may still be written to, and
 * another write might not change its timestamp. */
#define SETTLE_US (500 * 1000)

/* The saved part of an index. */
typedef struct
{
  GStrv roots;
  GPtrArray *files;
} SavedIndex;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (SavedIndex, inf_record_unref)

static const InfField file_fields[] = {
  { "path", INF_FILENAME (InfIndexedFile, path) },
  { "id", INF_FIXED_BYTES (InfIndexedFile, id) },
  { "changed", INF_INT64 (InfIndexedFile, changed_ns) },
};
static const InfRecordType file_type = { "indexed file", INF_FIELDS (InfIndexedFile, file_fields) };

static const InfField index_fields[] = {
  { "roots", INF_STRV (SavedIndex, roots), .is_valid = g_path_is_absolute },
  { "files", INF_LIST (SavedIndex, files, file_type) },
};
static const InfRecordType index_type
    = { "folder index", INF_FIELDS (SavedIndex, index_fields), .max_size_bytes = 256 << 20 };

/* Returns: (transfer full): an empty index */
InfFolderIndex *
inf_folder_index_new (const char *const *roots)
{
  InfFolderIndex *index = g_new0 (InfFolderIndex, 1);

  index->roots = g_strdupv ((char **)roots);
  index->files = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, inf_record_unref);
  index->watched = g_ptr_array_new_with_free_func (g_free);
  return index;
}

void
inf_folder_index_free (InfFolderIndex *index)
{
  if (!index)
    return;
  g_strfreev (index->roots);
  g_hash_table_unref (index->files);
  g_ptr_array_unref (index->watched);
  inf_store_pins_free (index->pins);
  g_free (index);
}

/* @file: (transfer full) */
static void
add_file (InfFolderIndex *index, InfIndexedFile *file)
{
  g_hash_table_replace (index->files, (char *)file->path, file);
}

GBytes *
inf_folder_index_encode (const InfFolderIndex *index)
{
  g_autoptr (GPtrArray) files = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer file;

  g_hash_table_iter_init (&iter, index->files);
  while (g_hash_table_iter_next (&iter, NULL, &file))
    g_ptr_array_add (files, file);
  return inf_message_encode (&index_type, &(SavedIndex){ index->roots, files });
}

/**
 * inf_folder_index_decode:
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the saved roots and files, as the baseline for the next scan
 */
InfFolderIndex *
inf_folder_index_decode (GBytes *bytes, GError **error)
{
  g_autoptr (SavedIndex) saved = inf_message_decode (&index_type, bytes, error);

  if (!saved)
    return NULL;
  InfFolderIndex *index = inf_folder_index_new ((const char *const *)saved->roots);
  for (guint i = 0; i < saved->files->len; i++)
    add_file (index, inf_record_ref (saved->files->pdata[i]));
  return index;
}

typedef struct
{
  InfFolderIndex *index;
  const InfFolderIndex *before;
  InfStore *store;
  struct stat private_dir;
  GPtrArray *to_hash; /* of paths */
  guint64 to_hash_bytes;
} Scan;

static gint64
get_changed_ns (const struct stat *info)
{
  return (gint64)info->st_ctim.tv_sec * 1000000000 + info->st_ctim.tv_nsec;
}

static void
visit_file (Scan *scan, const char *path, const struct stat *info)
{
  InfIndexedFile *known = g_hash_table_lookup (scan->before->files, path);
  InfFolderIndex *index = scan->index;

  if (!inf_file_name_is_safe (strrchr (path, '/') + 1)
      || g_hash_table_size (index->files) + scan->to_hash->len >= MAX_FILES)
    index->n_skipped++;
  else if (known && known->changed_ns == get_changed_ns (info)
           && inf_store_has (scan->store, &known->id))
    add_file (index, inf_record_ref (known));
  else
    {
      g_ptr_array_add (scan->to_hash, g_strdup (path));
      scan->to_hash_bytes += (guint64)info->st_size;
    }
}

static void
visit_path (Scan *scan, const char *path)
{
  struct stat info;
  const char *name;

  if (lstat (path, &info) != 0
      || (info.st_dev == scan->private_dir.st_dev && info.st_ino == scan->private_dir.st_ino))
    return;
  if (S_ISREG (info.st_mode))
    visit_file (scan, path, &info);
  if (!S_ISDIR (info.st_mode))
    return;
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  g_ptr_array_add (scan->index->watched, g_strdup (path));
  scan->index->n_skipped += dir == NULL;
  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *child = g_build_filename (path, name, NULL);
      if (name[0] != '.')
        visit_path (scan, child);
    }
}

/**
 * inf_folder_index_scan:
 * @index: an empty index
 * @before: the previous index; unchanged files are not hashed again
 * @store: receives a symbolic link to each file
 * @private_dir: a folder to exclude
 * @copy: reports hashing progress and cancels the scan
 *
 * Adds the files in the shared folders (@index->roots) to @index, skipping hidden files and
 * symbolic links. Blocks.
 */
void
inf_folder_index_scan (InfFolderIndex *index, const InfFolderIndex *before, InfStore *store,
                       const char *private_dir, InfCopy *copy)
{
  g_autoptr (GPtrArray) to_hash = g_ptr_array_new_with_free_func (g_free);
  Scan scan = { index, before, store, .to_hash = to_hash };

  stat (private_dir, &scan.private_dir);
  index->pins = inf_store_pins_new (store);
  for (guint i = 0; index->roots[i]; i++)
    {
      g_ptr_array_add (index->watched, g_strdup (index->roots[i]));
      visit_path (&scan, index->roots[i]);
    }
  inf_copy_expect (copy, scan.to_hash_bytes);
  gint64 end_us = g_get_monotonic_time () + SCAN_US;
  for (guint i = 0; i < to_hash->len; i++)
    {
      const char *path = to_hash->pdata[i];
      g_autoptr (GError) error = NULL;
      struct stat info;

      if (lstat (path, &info) != 0)
        continue;
      InfIndexedFile file = { .changed_ns = get_changed_ns (&info), .path = path };
      gint64 age_us = g_get_real_time () - file.changed_ns / 1000;
      if (g_get_monotonic_time () > end_us || ABS (age_us) < SETTLE_US
          || !inf_copy_advance (copy, 0, NULL))
        index->is_unfinished = TRUE;
      else if (!inf_store_add_reference (store, path, copy, &file.id, &error))
        index->n_skipped += !inf_error_is_cancelled (error);
      else
        {
          inf_store_pins_take (index->pins, &file.id);
          if (inf_store_has (store, &file.id))
            add_file (index, inf_record_copy (&file_type, &file));
          else
            index->is_unfinished = TRUE;
        }
    }
}
