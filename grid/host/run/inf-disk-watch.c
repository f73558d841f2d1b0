#include "grid/host/run/inf-disk-watch.h"

#include "common/inf-fd.h"
#include "grid/host/run/inf-disk-usage.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

/* An ordinary user cannot set a quota on a directory, so this polls. Reading the free space is
 * cheap and happens on every tick. Leases are scanned every few seconds, and at once if the disk
 * has filled by more than the limit had left. Each has its own scan, so that it can delay no other.
 *
 * If a lease cannot be measured completely, it is charged with the unexplained growth: all space
 * that has been allocated since it began and that belongs to no lease or cached software. */

#define TICK_MS 100
/* While only stopped leases are left, the owner may still lower the limit or fill the disk. */
#define IDLE_TICK_MS 3000
#define SCAN_INTERVAL_US (3 * G_TIME_SPAN_SECOND)
/* A periodic scan takes at most this fraction of the time. */
#define SCAN_DUTY_DIVISOR 20
/* A scan that takes longer than this counts as incomplete. */
#define SCAN_TIMEOUT_US (10 * G_TIME_SPAN_SECOND)
/* One incomplete scan is normal, for example when a file is deleted during it. */
#define MAX_INCOMPLETE_SCANS 1
/* The time to restore the reserve by stopping one job or deleting files, before all jobs stop. */
#define RESERVE_TIMEOUT_US (500 * G_TIME_SPAN_MILLISECOND)
#define RESERVED_INODES 10000
#define RESERVED_INODES_DIVISOR 20

/* Jobs stop within a second below the reserve: one tick notices it, and one notices the timeout. */
G_STATIC_ASSERT (2 * TICK_MS * G_TIME_SPAN_MILLISECOND + RESERVE_TIMEOUT_US < G_TIME_SPAN_SECOND);

typedef struct
{
  InfHostLease *lease;
  GCancellable *scanning; /* NULL between scans */
  gint64 scan_began_us;
  gint64 next_scan_us; /* G_MAXINT64 once the files can no longer change */
  guint n_incomplete;  /* consecutive scans */
  gint64 measured_bytes;
  gint64 measured_us;         /* when the last finished scan began */
  gint64 initial_other_bytes; /* count_other_bytes() before the lease had files */
  guint64 harmless_bytes;     /* its size when the reserve was last free */
  gboolean has_fitted;        /* all jobs were within the limit after its last scan */
} Watched;

struct _InfDiskWatch
{
  InfFileCache *cache;
  InfStore *store;
  InfHostDisk *disk;
  char *path;
  GPtrArray *watched;
  guint timer;
  guint tick_ms;           /* the interval of @timer, or 0 */
  gint64 used_bytes;       /* of the whole file system */
  gint64 least_used_bytes; /* since all leases were last scanned at once */
  gint64 low_since_us;     /* 0 while the reserve is free */
};

typedef struct
{
  char *path;
  char *cache_path; /* NULL before staging has ended, and once the lease has stopped */
  dev_t overlay_device;
  gint64 pid;
  gboolean is_last;
  InfDiskUsage usage;
} Scan;

static void
scan_free (gpointer scan)
{
  g_free (((Scan *)scan)->path);
  g_free (((Scan *)scan)->cache_path);
  g_free (scan);
}

static void
watched_free (gpointer data)
{
  Watched *watched = data;

  g_cancellable_cancel (watched->scanning);
  g_clear_object (&watched->scanning);
  g_object_unref (watched->lease);
  g_free (watched);
}

static void
scan_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Scan *scan = task_data;

  scan->usage = inf_disk_usage_measure (scan->path, scan->overlay_device, scan->pid, cancellable);
  if (scan->cache_path)
    {
      InfDiskUsage cache = inf_disk_usage_measure (scan->cache_path, 0, 0, cancellable);

      scan->usage.size_bytes += cache.size_bytes;
      scan->usage.is_incomplete |= cache.is_incomplete;
    }
  g_task_return_boolean (task, TRUE);
}

/* The periodic scans of all leases begin together, so that they share the list of processes. */
static gint64
choose_next_scan_us (gint64 began_us, gint64 took_us)
{
  gint64 common_us = (began_us / SCAN_INTERVAL_US + 1) * SCAN_INTERVAL_US;

  return MAX (common_us, began_us + SCAN_DUTY_DIVISOR * took_us);
}

static void
on_scanned (GObject *source, GAsyncResult *result, gpointer user_data)
{
  const Scan *scan = g_task_get_task_data (G_TASK (result));
  Watched *watched = user_data;

  /* If the scan was cancelled, @watched has been freed. */
  if (!g_task_propagate_boolean (G_TASK (result), NULL))
    return;
  gint64 took_us = g_get_monotonic_time () - watched->scan_began_us;
  g_clear_object (&watched->scanning);
  watched->n_incomplete = scan->usage.is_incomplete ? watched->n_incomplete + 1 : 0;
  if (scan->is_last)
    watched->next_scan_us = G_MAXINT64;
  else if (watched->next_scan_us > 0)
    watched->next_scan_us = choose_next_scan_us (watched->scan_began_us, took_us);
  watched->measured_us = watched->scan_began_us;
  watched->measured_bytes = (gint64)scan->usage.size_bytes;
  inf_host_lease_set_disk_bytes (watched->lease, scan->usage.size_bytes);
}

static void
scan_if_due (Watched *watched, gint64 now_us)
{
  InfHostLease *lease = watched->lease;

  if (watched->scanning || now_us < watched->next_scan_us)
    return;
  inf_autofd int folder_fd = inf_host_lease_open_folder (lease);
  struct stat folder;
  InfLeaseFiles *files = inf_host_lease_get_parts (lease)->files;
  InfLeaseDir *dir = inf_lease_files_get_dir (files);
  gboolean is_last = !inf_host_lease_holds_slots (lease);
  /* A missing folder would make the scan incomplete, and the lease suspect. */
  gboolean has_cache = inf_lease_files_is_staged (files) && !is_last;
  const Scan scan = { .path = inf_host_lease_dup_job_path (lease),
                      .cache_path = has_cache ? inf_lease_dir_dup_cache_path (dir) : NULL,
                      .overlay_device = fstat (folder_fd, &folder) == 0 ? folder.st_dev : 0,
                      .pid = inf_host_lease_get_pid (lease),
                      .is_last = is_last };
  watched->scanning = g_cancellable_new ();
  watched->scan_began_us = now_us;
  watched->next_scan_us = now_us;
  g_autoptr (GTask) task = g_task_new (NULL, watched->scanning, on_scanned, watched);
  g_task_set_task_data (task, g_memdup2 (&scan, sizeof scan), scan_free);
  g_task_run_in_thread (task, scan_in_thread);
}

static void
request_scans (InfDiskWatch *self)
{
  self->least_used_bytes = self->used_bytes;
  for (guint i = 0; i < self->watched->len; i++)
    {
      Watched *watched = self->watched->pdata[i];

      if (watched->next_scan_us < G_MAXINT64)
        watched->next_scan_us = 0;
    }
}

/* Returns the used space that belongs to no lease and no cached software. */
static gint64
count_other_bytes (InfDiskWatch *self)
{
  gint64 size_bytes = self->used_bytes - (gint64)inf_file_cache_get_used_bytes (self->cache);

  for (guint i = 0; i < self->watched->len; i++)
    size_bytes -= ((Watched *)self->watched->pdata[i])->measured_bytes;
  return size_bytes;
}

static guint64
estimate_hidden_bytes (InfDiskWatch *self, const Watched *watched)
{
  gboolean is_stalled
      = watched->scanning && g_get_monotonic_time () - watched->scan_began_us > SCAN_TIMEOUT_US;

  if (inf_host_lease_get_pid (watched->lease) == 0
      || (watched->n_incomplete <= MAX_INCOMPLETE_SCANS && !is_stalled))
    return 0;
  gint64 growth_bytes = count_other_bytes (self) - watched->initial_other_bytes;
  return (guint64)MAX (growth_bytes, 0);
}

/* Returns the usage of one tenant, or of everyone if @tenant_id is NULL. Leases that have exceeded
 * the limit are left out, so that no second job is stopped because of them. */
static guint64
count_job_bytes (InfDiskWatch *self, const InfPeerId *tenant_id)
{
  guint64 size_bytes = 0, hidden_bytes = 0, mounted_bytes = 0;

  for (guint i = 0; i < self->watched->len; i++)
    {
      const Watched *watched = self->watched->pdata[i];

      if (inf_host_lease_is_over_disk_limit (watched->lease)
          || (tenant_id && !inf_host_lease_has_tenant (watched->lease, tenant_id)))
        continue;
      guint64 estimate_bytes = estimate_hidden_bytes (self, watched);
      size_bytes += inf_host_lease_get_disk_bytes (watched->lease);
      hidden_bytes = MAX (hidden_bytes, estimate_bytes);
      mounted_bytes = MAX (mounted_bytes, inf_host_lease_get_mounted_bytes (watched->lease));
    }
  /* The cache's size includes mounted inputs, but their submitter is responsible for them. */
  return size_bytes + hidden_bytes + (tenant_id ? mounted_bytes : 0);
}

/* Returns the largest job of the submitter that uses the most space, or NULL. A finished job
 * whose files once fitted is chosen only if it exceeds the limit by itself. */
static InfHostLease *
find_largest (InfDiskWatch *self, guint64 limit_bytes)
{
  InfHostLease *largest = NULL;
  guint64 max_total_bytes = 0, max_own_bytes = 0;

  for (guint i = 0; i < self->watched->len; i++)
    {
      const Watched *watched = self->watched->pdata[i];
      InfHostLease *lease = watched->lease;
      guint64 total_bytes = count_job_bytes (self, &inf_host_lease_get_tenant (lease)->id);
      guint64 own_bytes
          = inf_host_lease_get_disk_bytes (lease) + estimate_hidden_bytes (self, watched);

      if (inf_host_lease_is_over_disk_limit (lease)
          || (watched->has_fitted && own_bytes <= limit_bytes) || total_bytes < max_total_bytes
          || (total_bytes == max_total_bytes && own_bytes <= max_own_bytes))
        continue;
      largest = lease;
      max_total_bytes = total_bytes;
      max_own_bytes = own_bytes;
    }
  return largest;
}

/* A running job may have grown since its last scan, so only later scans prove anything. */
static void
note_fitting (InfDiskWatch *self)
{
  gint64 oldest_us = G_MAXINT64;

  for (guint i = 0; i < self->watched->len; i++)
    {
      const Watched *watched = self->watched->pdata[i];

      if (watched->next_scan_us < G_MAXINT64)
        oldest_us = MIN (oldest_us, watched->measured_us);
    }
  for (guint i = 0; i < self->watched->len; i++)
    {
      Watched *watched = self->watched->pdata[i];

      watched->has_fitted
          |= watched->next_scan_us == G_MAXINT64 && watched->measured_us <= oldest_us;
    }
}

/* Frees space with the least harm: unused software first, then preemptible leases, then a job. */
static void
enforce_limit (InfDiskWatch *self)
{
  guint64 limit_bytes = inf_host_disk_get_job_limit (self->disk),
          job_bytes = count_job_bytes (self, NULL);
  guint64 total_bytes = job_bytes + inf_file_cache_get_used_bytes (self->cache);

  if (job_bytes <= limit_bytes)
    note_fitting (self);
  if (total_bytes <= limit_bytes
      || (job_bytes <= limit_bytes
          && inf_host_disk_trim_software (self->disk, limit_bytes - job_bytes)))
    return;
  /* The hidden files of a job that is being stopped could be blamed on another one. */
  for (guint i = 0; i < self->watched->len; i++)
    {
      InfHostLease *lease = ((Watched *)self->watched->pdata[i])->lease;

      if (inf_host_lease_is_over_disk_limit (lease) && inf_host_lease_holds_slots (lease))
        return;
    }
  InfHostLease *largest = find_largest (self, limit_bytes);
  if (!largest && job_bytes > limit_bytes)
    inf_host_disk_reclaim (self->disk, NULL);
  /* Deleting other leases cannot help a job that is too large by itself. */
  if (largest
      && (inf_host_lease_get_disk_bytes (largest) > limit_bytes
          || !inf_host_disk_reclaim (self->disk, NULL)))
    inf_host_lease_exceed_disk_limit (largest, limit_bytes);
}

/* A job can take the whole reserve between two ticks, and stopping it would free nothing. */
static void
discard_reserve_users (InfDiskWatch *self, guint64 free_bytes, guint64 reserve_bytes)
{
  for (guint i = 0; i < self->watched->len; i++)
    {
      Watched *watched = self->watched->pdata[i];
      guint64 size_bytes = inf_host_lease_get_disk_bytes (watched->lease);

      if (free_bytes >= reserve_bytes)
        watched->harmless_bytes = size_bytes;
      else if (free_bytes < reserve_bytes / 2
               && size_bytes > watched->harmless_bytes + reserve_bytes / 2)
        {
          inf_host_lease_end_async (watched->lease, &(InfCause){ INF_CAUSE_DISK_FULL }, NULL, NULL);
          inf_host_lease_discard (watched->lease);
        }
    }
}

static void
enforce_reserve (InfDiskWatch *self, const struct statvfs *info, gint64 now_us)
{
  guint64 free_bytes = (guint64)info->f_bavail * info->f_frsize;
  guint64 reserve_bytes = inf_store_get_reserved_bytes ((guint64)info->f_blocks * info->f_frsize);
  guint64 cached_bytes = inf_file_cache_get_used_bytes (self->cache);

  /* Evicting software is slow, so it starts early. The store first evicts partial downloads. */
  if (free_bytes < 2 * reserve_bytes && !inf_store_has_space (self->store, 0, reserve_bytes, NULL))
    inf_host_disk_trim_software (self->disk,
                                 cached_bytes - MIN (2 * reserve_bytes - free_bytes, cached_bytes));
  discard_reserve_users (self, free_bytes, reserve_bytes);
  if (free_bytes >= reserve_bytes
      && info->f_favail >= MIN (RESERVED_INODES, info->f_files / RESERVED_INODES_DIVISOR))
    {
      self->low_since_us = 0;
      return;
    }
  if (self->low_since_us == 0)
    self->low_since_us = now_us;
  request_scans (self);
  inf_host_disk_shrink (self->disk);
  for (guint i = 0; now_us - self->low_since_us >= RESERVE_TIMEOUT_US && i < self->watched->len;
       i++)
    {
      InfHostLease *lease = ((Watched *)self->watched->pdata[i])->lease;

      if (inf_host_lease_holds_slots (lease) && !inf_host_lease_is_stopping (lease))
        inf_host_lease_end_async (lease, &(InfCause){ INF_CAUSE_DISK_FULL }, NULL, NULL);
    }
}

static gboolean
read_disk (InfDiskWatch *self, struct statvfs *ret_info)
{
  if (statvfs (self->path, ret_info) != 0)
    return FALSE;
  self->used_bytes = (gint64)((ret_info->f_blocks - ret_info->f_bfree) * ret_info->f_frsize);
  self->least_used_bytes = MIN (self->least_used_bytes, self->used_bytes);
  return TRUE;
}

static gboolean on_tick (gpointer user_data);

/* @tick_ms: 0 stops the timer */
static void
set_tick (InfDiskWatch *self, guint tick_ms)
{
  if (tick_ms == self->tick_ms)
    return;
  self->tick_ms = tick_ms;
  g_clear_handle_id (&self->timer, g_source_remove);
  if (tick_ms > 0)
    self->timer = g_timeout_add (tick_ms, on_tick, self);
}

static gboolean
on_tick (gpointer user_data)
{
  InfDiskWatch *self = user_data;
  gint64 now_us = g_get_monotonic_time ();
  gboolean is_active = FALSE;
  struct statvfs info;

  /* Use the previous reading of the disk, which the scans have had time to explain. */
  enforce_limit (self);
  if (read_disk (self, &info))
    enforce_reserve (self, &info, now_us);
  guint64 total_bytes = count_job_bytes (self, NULL) + inf_file_cache_get_used_bytes (self->cache);
  if (self->used_bytes > self->least_used_bytes
      && total_bytes + (guint64)(self->used_bytes - self->least_used_bytes)
             > inf_host_disk_get_job_limit (self->disk))
    request_scans (self);
  for (guint i = 0; i < self->watched->len; i++)
    {
      Watched *watched = self->watched->pdata[i];

      scan_if_due (watched, now_us);
      is_active |= watched->next_scan_us < G_MAXINT64;
    }
  if (!is_active)
    {
      self->low_since_us = 0;
      set_tick (self, self->watched->len > 0 ? IDLE_TICK_MS : 0);
    }
  return G_SOURCE_CONTINUE;
}

/* @context and @disk must outlive the result. */
InfDiskWatch *
inf_disk_watch_new (InfJobContext *context, InfHostDisk *disk)
{
  InfDiskWatch *self = g_new0 (InfDiskWatch, 1);

  self->cache = context->file_cache;
  self->store = context->store;
  self->disk = disk;
  self->path = g_build_filename (context->local_dir, "leases", NULL);
  self->watched = g_ptr_array_new_with_free_func (watched_free);
  self->least_used_bytes = G_MAXINT64;
  return self;
}

void
inf_disk_watch_free (InfDiskWatch *self)
{
  g_clear_handle_id (&self->timer, g_source_remove);
  g_ptr_array_unref (self->watched);
  g_free (self->path);
  g_free (self);
}

static gboolean
is_of_lease (gconstpointer watched, gconstpointer lease)
{
  return ((const Watched *)watched)->lease == lease;
}

/* Call this whenever the state of @lease changes. It is watched from staging until it is closed. */
void
inf_disk_watch_note_lease (InfDiskWatch *self, InfHostLease *lease)
{
  InfHostLeaseState state = inf_host_lease_get_state (lease);
  struct statvfs info;
  guint i;

  if (g_ptr_array_find_with_equal_func (self->watched, lease, is_of_lease, &i))
    {
      Watched *known = self->watched->pdata[i];

      if (state == INF_HOST_LEASE_CLOSED)
        g_ptr_array_remove_index (self->watched, i);
      /* The last scan may include unlinked files, which are gone now. */
      else if (state == INF_HOST_LEASE_STOPPED && known->next_scan_us < G_MAXINT64)
        known->next_scan_us = 0;
      return;
    }
  gboolean is_restored = state == INF_HOST_LEASE_STOPPED && inf_host_lease_is_saved (lease);
  if (state != INF_HOST_LEASE_STAGING && !is_restored)
    return;
  read_disk (self, &info);
  const Watched watched = {
    g_object_ref (lease),
    .next_scan_us = is_restored ? 0 : g_get_monotonic_time () + SCAN_INTERVAL_US,
    .measured_us = g_get_monotonic_time (),
    .initial_other_bytes = count_other_bytes (self),
    .harmless_bytes = is_restored ? G_MAXINT64 : 0,
  };
  g_ptr_array_add (self->watched, g_memdup2 (&watched, sizeof watched));
  set_tick (self, TICK_MS);
}
