#include "daemon/session/inf-disk-watch.h"

#include <dirent.h>
#include <fcntl.h>
#include <gio/gio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* An ordinary user cannot set a quota on a directory, so a thread measures the jobs' files every
 * few seconds. A job can exceed its limit by what it writes in between. */

#define INTERVAL_S 3
#define BLOCK_BYTES 512
#define MAX_DEPTH 64

struct _InfDiskWatch
{
  InfHostService *host;    /* borrowed */
  InfSoftwareCache *cache; /* borrowed */
  guint64 limit_bytes;
  guint timer;
  GCancellable *cancellable;
  gboolean is_scanning;
};

/* One measurement of the directories of all leases. The software cache gets the space that they
 * leave. */
typedef struct
{
  GPtrArray *leases;
  GPtrArray *paths;
  GArray *sizes;
  InfSoftwareCache *cache;
  guint64 limit_bytes;
} Scan;

static void
scan_free (gpointer data)
{
  Scan *scan = data;

  g_ptr_array_unref (scan->leases);
  g_ptr_array_unref (scan->paths);
  g_array_unref (scan->sizes);
  inf_software_cache_unref (scan->cache);
  g_free (scan);
}

static guint64
usage_at (int dir_fd, guint depth)
{
  DIR *dir = fdopendir (dir_fd);
  guint64 bytes = 0;
  struct dirent *entry;

  while (dir && (entry = readdir (dir)))
    {
      struct stat info;
      if (g_str_equal (entry->d_name, ".") || g_str_equal (entry->d_name, "..")
          || fstatat (dir_fd, entry->d_name, &info, AT_SYMLINK_NOFOLLOW) != 0)
        continue;
      bytes += (guint64)info.st_blocks * BLOCK_BYTES;
      if (!S_ISDIR (info.st_mode) || depth >= MAX_DEPTH)
        continue;
      /* Use O_NOFOLLOW, because a job can replace the directory with a symbolic link during the
       * scan. */
      int below = openat (dir_fd, entry->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
      if (below >= 0)
        bytes += usage_at (below, depth + 1);
    }
  if (dir)
    closedir (dir);
  else
    close (dir_fd);
  return bytes;
}

/**
 * inf_disk_usage_of:
 *
 * Returns: the disk usage of everything below @path, in bytes; symbolic links are not followed
 */
guint64
inf_disk_usage_of (const char *path)
{
  int fd = open (path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

  return fd >= 0 ? usage_at (fd, 0) : 0;
}

static void
scan_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Scan *scan = task_data;
  guint64 space_bytes = scan->limit_bytes;

  for (guint i = 0; i < scan->paths->len; i++)
    {
      guint64 size = inf_disk_usage_of (scan->paths->pdata[i]);
      g_array_append_val (scan->sizes, size);
      space_bytes -= MIN (size, space_bytes);
    }
  if (inf_software_cache_get_used_bytes (scan->cache) > space_bytes)
    inf_software_cache_trim (scan->cache, space_bytes);
  g_task_return_boolean (task, TRUE);
}

/* Ends the largest running job if all jobs together exceed the disk limit. The files of finished
 * jobs count toward the total until they are downloaded, and so does software that is in use. */
static void
end_largest (InfDiskWatch *self, const Scan *scan)
{
  InfHostLease *largest = NULL;
  guint64 total = inf_software_cache_get_used_bytes (scan->cache);

  for (guint i = 0; i < scan->sizes->len; i++)
    {
      InfHostLease *lease = scan->leases->pdata[i];
      guint64 size_bytes = g_array_index (scan->sizes, guint64, i);
      inf_host_lease_set_disk_bytes (lease, size_bytes);
      total += size_bytes;
      if (inf_host_lease_holds_slots (lease)
          && (!largest || size_bytes > inf_host_lease_get_disk_bytes (largest)))
        largest = lease;
    }
  if (!largest || total <= self->limit_bytes)
    return;
  g_autofree char *limit = g_format_size_full (self->limit_bytes, G_FORMAT_SIZE_IEC_UNITS);
  g_autofree char *reason = g_strdup_printf ("exceeded the host's disk limit of %s", limit);
  inf_host_lease_end_async (largest, reason, NULL, NULL);
}

static void
on_scanned (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfDiskWatch *self = user_data;

  /* If the task was cancelled, the watch has been freed. */
  if (!g_task_propagate_boolean (G_TASK (result), NULL))
    return;
  self->is_scanning = FALSE;
  const Scan *scan = g_task_get_task_data (G_TASK (result));
  /* If the limit has changed, the cache was trimmed for the wrong one. */
  if (self->limit_bytes == scan->limit_bytes)
    end_largest (self, scan);
}

static gboolean
on_timer (gpointer user_data)
{
  InfDiskWatch *self = user_data;
  g_autoptr (GPtrArray) leases = inf_host_service_list (self->host);
  g_autoptr (GTask) task = NULL;
  Scan *scan;

  if (self->is_scanning
      || (leases->len == 0 && inf_software_cache_get_used_bytes (self->cache) <= self->limit_bytes))
    return G_SOURCE_CONTINUE;
  scan = g_new0 (Scan, 1);
  scan->cache = inf_software_cache_ref (self->cache);
  scan->limit_bytes = self->limit_bytes;
  scan->leases = g_ptr_array_new_with_free_func (g_object_unref);
  scan->paths = g_ptr_array_new_with_free_func (g_free);
  scan->sizes = g_array_new (FALSE, FALSE, sizeof (guint64));
  for (guint i = 0; i < leases->len; i++)
    {
      char *path = inf_host_lease_dup_job_path (leases->pdata[i]);
      if (!path)
        continue;
      g_ptr_array_add (scan->leases, g_object_ref (leases->pdata[i]));
      g_ptr_array_add (scan->paths, path);
    }
  self->is_scanning = TRUE;
  task = g_task_new (NULL, self->cancellable, on_scanned, self);
  g_task_set_task_data (task, scan, scan_free);
  g_task_run_in_thread (task, scan_in_thread);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_disk_watch_new:
 * @host: must outlive the watch, as must @cache
 *
 * Returns: (transfer full): a watch without a limit
 */
InfDiskWatch *
inf_disk_watch_new (InfHostService *host, InfSoftwareCache *cache)
{
  InfDiskWatch *watch = g_new0 (InfDiskWatch, 1);

  watch->host = host;
  watch->cache = cache;
  watch->cancellable = g_cancellable_new ();
  return watch;
}

void
inf_disk_watch_free (InfDiskWatch *watch)
{
  if (!watch)
    return;
  g_cancellable_cancel (watch->cancellable);
  g_object_unref (watch->cancellable);
  g_clear_handle_id (&watch->timer, g_source_remove);
  g_free (watch);
}

/**
 * inf_disk_watch_set_limit:
 * @limit_bytes: the limit for all jobs together; 0 for no limit
 */
void
inf_disk_watch_set_limit (InfDiskWatch *watch, guint64 limit_bytes)
{
  /* The size of the cache is unknown until it is first used, so the timer cannot do this. */
  if (limit_bytes > 0 && limit_bytes != watch->limit_bytes)
    inf_host_service_trim_software (watch->host, limit_bytes);
  watch->limit_bytes = limit_bytes;
  if (limit_bytes > 0 && watch->timer == 0)
    watch->timer = g_timeout_add_seconds (INTERVAL_S, on_timer, watch);
  else if (limit_bytes == 0)
    g_clear_handle_id (&watch->timer, g_source_remove);
}
