#include "grid/host/collect/inf-checkpoint-scan.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The kernel grants a read lease (F_SETLEASE) only on a file that nobody has open for writing, and
 * makes later writers wait until it is released. This covers shared mappings too, and the job's
 * other hosts, for which the shared folder's server opens the files. */

/* Further files are unlocked until their turn, and the copy fails if one has changed by then. */
#define MAX_LOCKED_FILES 128

typedef struct
{
  InfTreeEntry *file; /* in the scan's list */
  struct stat info;   /* of the version that @file describes */
  int fd;             /* holds the read lease, or is -1 */
} Entry;

static void
unlock (Entry *entry)
{
  if (entry->fd < 0)
    return;
  /* A child process that has not called exec() yet would keep the lease. */
  fcntl (entry->fd, F_SETLEASE, F_UNLCK);
  close (entry->fd);
  entry->fd = -1;
}

static void
entry_free (gpointer entry)
{
  unlock (entry);
  g_free (entry);
}

/* Returns: 0, or an errno; EAGAIN if the file is open for writing */
static int
lock (Entry *entry, InfLeaseDir *dir, struct stat *ret_info)
{
  entry->fd = inf_lease_dir_open_file (dir, entry->file->path);
  /* A waiting writer is announced with a signal. Unlike SIGIO, SIGURG is ignored by default. */
  if (entry->fd >= 0 && fcntl (entry->fd, F_SETSIG, SIGURG) == 0
      && fcntl (entry->fd, F_SETLEASE, F_RDLCK) == 0 && fstat (entry->fd, ret_info) == 0)
    return 0;
  int code = errno;
  unlock (entry);
  return code;
}

static gboolean
has_same_content (const struct stat *a, const struct stat *b)
{
  return a->st_ino == b->st_ino && a->st_size == b->st_size
         && memcmp (&a->st_mtim, &b->st_mtim, sizeof a->st_mtim) == 0;
}

/**
 * inf_checkpoint_fingerprint:
 * @list: from inf_lease_dir_list()
 * @skipped_paths: (nullable): a set of paths to ignore
 *
 * Returns: (transfer full): a text that changes if a file is written, added or removed
 */
char *
inf_checkpoint_fingerprint (InfFileList *list, GHashTable *skipped_paths)
{
  g_autoptr (GChecksum) sum = g_checksum_new (G_CHECKSUM_SHA256);

  for (guint i = 0; i < list->files->len; i++)
    {
      const InfTreeEntry *file = list->files->pdata[i];
      const guint64 values[]
          = { file->kind, file->object.size_bytes, (guint64)file->mtime_unix_ns };

      if (skipped_paths && g_hash_table_contains (skipped_paths, file->path))
        continue;
      g_checksum_update (sum, (const guchar *)file->path, (gssize)strlen (file->path) + 1);
      g_checksum_update (sum, (const guchar *)values, sizeof values);
    }
  for (guint i = 0; i < list->removed->len; i++)
    g_checksum_update (sum, list->removed->pdata[i], (gssize)strlen (list->removed->pdata[i]) + 1);
  return g_strdup (g_checksum_get_string (sum));
}

static void
reuse (Entry *entry, const Entry *copied)
{
  unlock (entry);
  entry->info = copied->info;
  entry->file->object = copied->file->object;
  entry->file->mtime_unix_ns = copied->file->mtime_unix_ns;
}

static gboolean
add_file (InfCheckpointScan *scan, InfLeaseDir *dir, InfTreeEntry *file, GError **error)
{
  Entry *entry = g_new0 (Entry, 1);

  entry->file = file;
  g_hash_table_insert (scan->entries, (char *)file->path, entry);
  int code = lock (entry, dir, &entry->info);
  if (code == EAGAIN)
    g_hash_table_add (scan->open_paths, g_strdup (file->path));
  else if (code == ENOENT)
    scan->is_stable = FALSE;
  else if (code != 0)
    return inf_error_set (error, INF_ERROR_FAILED, "cannot tell whether '%s' is being written: %s",
                          file->path, g_strerror (code));
  else
    scan->newest_unix_ns = MAX (scan->newest_unix_ns, file->mtime_unix_ns);
  if (g_hash_table_size (scan->entries) > MAX_LOCKED_FILES)
    unlock (entry);
  return TRUE;
}

/* Takes the hashes of unchanged and open files from @previous, and drops the other open files. */
static void
choose_versions (InfCheckpointScan *scan, const InfCheckpointScan *previous)
{
  for (guint i = scan->list->files->len; i-- > 0;)
    {
      const InfTreeEntry *file = scan->list->files->pdata[i];
      Entry *entry = g_hash_table_lookup (scan->entries, file->path);
      const Entry *copied = previous ? g_hash_table_lookup (previous->entries, file->path) : NULL;
      gboolean is_open = g_hash_table_contains (scan->open_paths, file->path);

      if (!entry)
        continue;
      /* A workflow's queue is always open, which is no reason for a warning. */
      if (inf_workflow_file_is_queue (file->path))
        g_hash_table_remove (scan->open_paths, file->path);
      if (copied
          && (is_open
              || (has_same_content (&entry->info, &copied->info)
                  && !memcmp (&entry->info.st_ctim, &copied->info.st_ctim,
                              sizeof (struct timespec)))))
        reuse (entry, copied);
      else if (is_open)
        {
          g_hash_table_remove (scan->entries, file->path);
          g_ptr_array_remove_index (scan->list->files, i);
        }
      else
        scan->new_bytes += MIN (file->object.size_bytes, G_MAXINT64 - scan->new_bytes);
    }
}

/**
 * inf_checkpoint_scan_new:
 * @previous: (nullable): the last scan that was copied; its objects must still be in the store
 * @error: #INF_ERROR_FAILED, for example if the file system has no leases
 *
 * Returns: (transfer full) (nullable): the scan. It has the previous version of an open file.
 */
InfCheckpointScan *
inf_checkpoint_scan_new (InfLeaseDir *dir, char **patterns, const InfCheckpointScan *previous,
                         GError **error)
{
  g_autoptr (InfCheckpointScan) scan = g_new0 (InfCheckpointScan, 1);

  scan->open_paths = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  scan->entries = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, entry_free);
  scan->is_stable = TRUE;
  scan->list = inf_lease_dir_list (dir, patterns, error);
  if (!scan->list)
    return NULL;
  for (guint i = 0; i < scan->list->files->len; i++)
    {
      InfTreeEntry *file = scan->list->files->pdata[i];

      if (file->kind == INF_ENTRY_FILE && !add_file (scan, dir, file, error))
        return NULL;
    }
  /* Two equal listings show that all the versions existed at the same time. */
  g_autoptr (InfFileList) after = inf_lease_dir_list (dir, patterns, error);
  if (!after)
    return NULL;
  g_autofree char *first = inf_checkpoint_fingerprint (scan->list, scan->open_paths);
  g_autofree char *second = inf_checkpoint_fingerprint (after, scan->open_paths);
  scan->is_stable &= g_str_equal (first, second);
  choose_versions (scan, previous);
  scan->fingerprint = inf_checkpoint_fingerprint (scan->list, NULL);
  return g_steal_pointer (&scan);
}

static gboolean
copy_file (Entry *entry, InfLeaseDir *dir, InfStore *store, InfStorePins *pins, InfCopy *copy,
           GError **error)
{
  InfObject *object = &entry->file->object;
  struct stat info = entry->info;

  if (inf_object_is_known (object))
    {
      inf_store_pins_add (pins, &object->id);
      return TRUE;
    }
  if ((entry->fd >= 0 || lock (entry, dir, &info) == 0) && has_same_content (&info, &entry->info))
    {
      if (!inf_store_add_fd (store, entry->fd, copy, &object->id, &object->size_bytes, error))
        return FALSE;
      inf_store_pins_take (pins, &object->id);
      /* The kernel lets a writer proceed after 45 s. */
      if (fstat (entry->fd, &info) == 0 && has_same_content (&info, &entry->info))
        return TRUE;
    }
  return inf_error_set (error, INF_ERROR_FAILED, "'%s' changed while it was being copied",
                        entry->file->path);
}

/**
 * inf_checkpoint_scan_copy:
 * @scan: a stable scan
 * @pins: receives all files of the list
 * @error: #INF_ERROR_FAILED if a file has changed, or an error from the store
 *
 * Copies the new files to @store, and fills in their hashes.
 */
gboolean
inf_checkpoint_scan_copy (InfCheckpointScan *scan, InfLeaseDir *dir, InfStore *store,
                          InfStorePins *pins, InfCopy *copy, GError **error)
{
  gboolean is_copied = TRUE;
  GHashTableIter iter;
  gpointer entry;

  g_hash_table_iter_init (&iter, scan->entries);
  while (g_hash_table_iter_next (&iter, NULL, &entry))
    {
      is_copied = is_copied && copy_file (entry, dir, store, pins, copy, error);
      unlock (entry);
    }
  return is_copied;
}

void
inf_checkpoint_scan_free (InfCheckpointScan *scan)
{
  if (!scan)
    return;
  g_hash_table_unref (scan->entries);
  g_hash_table_unref (scan->open_paths);
  inf_file_list_unref (scan->list);
  g_free (scan->fingerprint);
  g_free (scan);
}
