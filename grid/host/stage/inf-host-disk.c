#include "grid/host/stage/inf-host-disk.h"

#include "common/inf-blocking.h"
#include "libinfinity/views/host/inf-settings.h"

#include <sys/statvfs.h>

#define CACHE_REVIEW_S 3
/* The space that preemptible leases must leave for a new job's software, whose size is not known
 * yet. It is at most half of the limit. */
#define SOFTWARE_SPACE_BYTES ((guint64)4 << 30)

struct _InfHostDisk
{
  GObject parent;

  InfJobContext *context;
  GPtrArray *leases;
  guint64 limit_bytes;
  gboolean is_trimming;    /* a thread is evicting software */
  guint64 trim_bytes;      /* the space that it leaves for the software */
  guint64 untrimmed_bytes; /* the size of the software before that */
  gint64 trimmed_us;
};

G_DEFINE_FINAL_TYPE (InfHostDisk, inf_host_disk, G_TYPE_OBJECT)

static void
inf_host_disk_finalize (GObject *object)
{
  InfHostDisk *self = INF_HOST_DISK (object);

  g_ptr_array_unref (self->leases);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_host_disk_parent_class)->finalize (object);
}

static void
inf_host_disk_class_init (InfHostDiskClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_host_disk_finalize;
}

static void
inf_host_disk_init (InfHostDisk *self)
{
}

/**
 * inf_host_disk_new:
 * @leases: (element-type InfHostLease): the host's leases, which the caller keeps up to date
 */
InfHostDisk *
inf_host_disk_new (InfJobContext *context, GPtrArray *leases)
{
  InfHostDisk *self = g_object_new (INF_TYPE_HOST_DISK, NULL);

  self->context = inf_job_context_ref (context);
  self->leases = g_ptr_array_ref (leases);
  return self;
}

/* @limit_bytes: 0 for the default */
void
inf_host_disk_set_limit (InfHostDisk *self, guint64 limit_bytes)
{
  guint64 previous_bytes = self->limit_bytes;
  struct statvfs disk;
  gboolean has_size = statvfs (self->context->local_dir, &disk) == 0 && disk.f_blocks > 0;

  self->limit_bytes = limit_bytes
                          ? limit_bytes
                          : inf_settings_get_default_disk_bytes (
                              has_size ? (guint64)disk.f_blocks * disk.f_frsize : G_MAXINT64);
  inf_file_cache_set_limit (self->context->file_cache, self->limit_bytes);
  if (previous_bytes > 0 && self->limit_bytes >= previous_bytes)
    return;
  self->trimmed_us = 0;
  inf_host_disk_trim_software (self, inf_host_disk_get_software_space (G_OBJECT (self)));
}

guint64
inf_host_disk_get_limit (InfHostDisk *self)
{
  return self->limit_bytes;
}

static guint64
count_disk_bytes (InfHostDisk *self)
{
  guint64 used_bytes = 0;

  for (guint i = 0; i < self->leases->len; i++)
    used_bytes += inf_host_lease_get_disk_bytes (self->leases->pdata[i]);
  return used_bytes;
}

static gboolean
is_reclaimable (InfHostLease *lease, InfHostLease *requester)
{
  gboolean is_spared
      = requester && inf_host_lease_holds_slots (lease)
        && inf_host_lease_is_submitter (lease, inf_host_lease_get_submitter (requester));

  /* A preemptible lease in the running state has just produced its outputs. */
  return !is_spared && inf_host_lease_is_preemptible (lease)
         && inf_host_lease_get_state (lease) != INF_HOST_LEASE_RUNNING;
}

static gboolean
is_reclaimed_before (InfHostLease *one, InfHostLease *other)
{
  if (inf_host_lease_is_expendable (one) != inf_host_lease_is_expendable (other))
    return inf_host_lease_is_expendable (one);
  return inf_host_lease_get_disk_bytes (one) > inf_host_lease_get_disk_bytes (other);
}

/**
 * inf_host_disk_reclaim:
 * @requester: (nullable): the lease that needs the space; its submitter's waiting leases are spared
 *
 * Deletes the largest preemptible lease with its files. Results of the last week go last.
 *
 * Returns: whether there was one
 */
gboolean
inf_host_disk_reclaim (InfHostDisk *self, InfHostLease *requester)
{
  InfHostLease *largest = NULL;

  for (guint i = 0; i < self->leases->len; i++)
    {
      InfHostLease *lease = self->leases->pdata[i];

      if (is_reclaimable (lease, requester) && inf_host_lease_get_disk_bytes (lease) > 0
          && (!largest || is_reclaimed_before (lease, largest)))
        largest = lease;
    }
  if (largest)
    inf_host_lease_discard (largest);
  return largest != NULL;
}

/* Returns the space that @requester would have after all possible inf_host_disk_reclaim() calls. */
static guint64
count_attainable_bytes (InfHostDisk *self, InfHostLease *requester)
{
  guint64 space_bytes = self->limit_bytes;

  for (guint i = 0; i < self->leases->len; i++)
    if (!is_reclaimable (self->leases->pdata[i], requester))
      space_bytes -= MIN (inf_host_lease_get_disk_bytes (self->leases->pdata[i]), space_bytes);
  return space_bytes;
}

/* Checks the disk limit before @lease downloads its files or copies a checkpoint. Output files that
 * have not been retrieved count too. Deletes preemptible leases if space is short and that helps.
 * Fails with #INF_ERROR_TOO_LARGE. */
gboolean
inf_host_disk_make_space (InfHostDisk *self, InfHostLease *lease, guint64 needed_bytes,
                          GError **error)
{
  guint64 limit_bytes = self->limit_bytes;
  guint64 software_bytes = inf_host_lease_get_state (lease) < INF_HOST_LEASE_RUNNING
                               ? MIN (SOFTWARE_SPACE_BYTES, limit_bytes / 2)
                               : 0;
  gboolean can_fit = needed_bytes <= count_attainable_bytes (self, lease);

  while (can_fit && count_disk_bytes (self) + software_bytes > limit_bytes - needed_bytes)
    if (!inf_host_disk_reclaim (self, lease))
      break;
  guint64 used_bytes = count_disk_bytes (self);
  if (used_bytes <= limit_bytes && needed_bytes <= limit_bytes - used_bytes)
    return TRUE;
  g_autofree char *needed = g_format_size (needed_bytes);
  g_autofree char *free = g_format_size (limit_bytes - MIN (used_bytes, limit_bytes));
  g_autofree char *limit = g_format_size (limit_bytes);
  return inf_error_set (
      error, INF_ERROR_TOO_LARGE,
      "not enough disk space: %s of the %s allowed for jobs is free, but the files need "
      "%s; try other hosts, or ask the owner to share more disk space",
      free, limit, needed);
}

/* See #InfSoftwareLimits. */
guint64
inf_host_disk_get_software_space (GObject *disk)
{
  InfHostDisk *self = INF_HOST_DISK (disk);
  guint64 limit_bytes = self->limit_bytes;

  return limit_bytes - MIN (count_disk_bytes (self), limit_bytes);
}

static void
trim_in_thread (gpointer data, GError **error)
{
  const InfHostDisk *self = data;

  inf_file_cache_trim (self->context->file_cache, self->trim_bytes);
}

static void
on_trimmed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostDisk) self = user_data;

  self->is_trimming = FALSE;
  self->trimmed_us = g_get_monotonic_time ();
}

/* Runs inf_file_cache_trim() in a thread, unless it is running already. Returns %FALSE
 * if that is pointless, because a recent attempt evicted nothing. */
gboolean
inf_host_disk_trim_software (InfHostDisk *self, guint64 space_bytes)
{
  guint64 used_bytes = inf_file_cache_get_used_bytes (self->context->file_cache);

  if (self->is_trimming)
    return TRUE;
  if (used_bytes == self->untrimmed_bytes && used_bytes > self->trim_bytes
      && g_get_monotonic_time () - self->trimmed_us < CACHE_REVIEW_S * G_TIME_SPAN_SECOND)
    return FALSE;
  self->untrimmed_bytes = used_bytes;
  self->is_trimming = TRUE;
  self->trim_bytes = space_bytes;
  inf_blocking_run (trim_in_thread, self, NULL, on_trimmed, g_object_ref (self));
  return TRUE;
}
