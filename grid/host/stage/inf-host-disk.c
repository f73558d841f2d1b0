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
  guint64 limit_bytes; /* 0 until it is set */
  guint64 held_bytes;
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
  inf_file_cache_set_limit (self->context->file_cache, inf_host_disk_get_job_limit (self));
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

/**
 * inf_host_disk_set_held_bytes:
 * @size_bytes: the space of the copies that this node holds as a standby
 *
 * The caches shrink to make room. Jobs are stopped if that is not enough, so a copy should grow by
 * no more than inf_host_disk_get_software_space().
 */
void
inf_host_disk_set_held_bytes (InfHostDisk *self, guint64 size_bytes)
{
  gboolean has_grown = size_bytes > self->held_bytes;

  self->held_bytes = size_bytes;
  if (self->limit_bytes == 0)
    return;
  inf_file_cache_set_limit (self->context->file_cache, inf_host_disk_get_job_limit (self));
  guint64 space_bytes = inf_host_disk_get_software_space (G_OBJECT (self));
  if (!has_grown || inf_file_cache_get_used_bytes (self->context->file_cache) <= space_bytes)
    return;
  self->trimmed_us = 0;
  inf_host_disk_trim_software (self, space_bytes);
}

/* Returns the part of the limit that is left for the leases and the caches. */
guint64
inf_host_disk_get_job_limit (InfHostDisk *self)
{
  return self->limit_bytes - MIN (self->held_bytes, self->limit_bytes);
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
        && inf_host_lease_has_tenant (lease, &inf_host_lease_get_tenant (requester)->id);

  /* A preemptible lease in the running state has just produced its outputs. */
  return !is_spared && inf_host_lease_is_preemptible (lease)
         && inf_host_lease_get_state (lease) != INF_HOST_LEASE_RUNNING;
}

static int
compare_for_reclaiming (gconstpointer a, gconstpointer b)
{
  InfHostLease *one = *(InfHostLease *const *)a, *other = *(InfHostLease *const *)b;
  guint64 one_bytes = inf_host_lease_get_disk_bytes (one);
  guint64 other_bytes = inf_host_lease_get_disk_bytes (other);

  if (inf_host_lease_is_expendable (one) != inf_host_lease_is_expendable (other))
    return inf_host_lease_is_expendable (one) ? -1 : 1;
  return (one_bytes < other_bytes) - (one_bytes > other_bytes);
}

/* Returns the number of submitters that share the host, at least 1.
 * @newcomer: (nullable): counts even if it has no lease yet */
guint
inf_host_disk_count_submitters (InfHostDisk *self, const InfPeerId *newcomer)
{
  g_autoptr (GHashTable) submitters = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);

  if (newcomer)
    g_hash_table_add (submitters, (gpointer)newcomer);
  for (guint i = 0; i < self->leases->len; i++)
    if (inf_host_lease_get_state (self->leases->pdata[i]) != INF_HOST_LEASE_CLOSED)
      g_hash_table_add (submitters,
                        (gpointer)&inf_host_lease_get_tenant (self->leases->pdata[i])->id);
  return MAX (g_hash_table_size (submitters), 1);
}

/* Returns whether @lease has a paid result of the last week. */
static gboolean
has_recent_result (InfHostLease *lease)
{
  return inf_host_lease_get_state (lease) == INF_HOST_LEASE_STOPPED
         && !inf_host_lease_is_expendable (lease);
}

/* Returns the size of the recent results that @submitter has among @leases. */
static guint64
count_result_bytes (const GPtrArray *leases, const InfPeerId *submitter)
{
  guint64 size_bytes = 0;

  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_has_tenant (leases->pdata[i], submitter)
        && has_recent_result (leases->pdata[i]))
      size_bytes += inf_host_lease_get_disk_bytes (leases->pdata[i]);
  return size_bytes;
}

/* Returns: (transfer container): the leases that may be deleted, in that order. Each submitter
 *   keeps its recent results, up to an equal share of @capacity_bytes */
static GPtrArray *
list_reclaimable (InfHostDisk *self, InfHostLease *requester, guint64 capacity_bytes)
{
  guint64 share_bytes = capacity_bytes / inf_host_disk_count_submitters (self, NULL);
  g_autoptr (GPtrArray) candidates = g_ptr_array_new ();
  GPtrArray *chosen = g_ptr_array_new ();

  for (guint i = 0; i < self->leases->len; i++)
    if (is_reclaimable (self->leases->pdata[i], requester)
        && inf_host_lease_get_disk_bytes (self->leases->pdata[i]) > 0)
      g_ptr_array_add (candidates, self->leases->pdata[i]);
  g_ptr_array_sort (candidates, compare_for_reclaiming);
  for (guint i = 0; i < candidates->len; i++)
    {
      InfHostLease *lease = candidates->pdata[i];
      const InfPeerId *submitter = &inf_host_lease_get_tenant (lease)->id;
      guint64 kept_bytes
          = count_result_bytes (self->leases, submitter) - count_result_bytes (chosen, submitter);

      if (!has_recent_result (lease) || kept_bytes > share_bytes)
        g_ptr_array_add (chosen, lease);
    }
  return chosen;
}

static gboolean
reclaim (InfHostDisk *self, InfHostLease *requester, guint64 capacity_bytes)
{
  g_autoptr (GPtrArray) leases = list_reclaimable (self, requester, capacity_bytes);

  if (leases->len == 0)
    return FALSE;
  inf_host_lease_discard (leases->pdata[0]);
  return TRUE;
}

/**
 * inf_host_disk_reclaim:
 * @requester: (nullable): the lease that needs the space; its submitter's waiting leases are spared
 *
 * Deletes the largest preemptible lease with its files. Results of the last week go last, and only
 * those of a submitter that has more than an equal share of the limit.
 *
 * Returns: whether there was one
 */
gboolean
inf_host_disk_reclaim (InfHostDisk *self, InfHostLease *requester)
{
  return reclaim (self, requester, inf_host_disk_get_job_limit (self));
}

/* Like inf_host_disk_reclaim(), for a disk that is full before the limit is reached. The shares are
 * then those of slightly less than the space in use. */
gboolean
inf_host_disk_shrink (InfHostDisk *self)
{
  guint64 used_bytes = count_disk_bytes (self);

  return used_bytes > 0
         && reclaim (self, NULL, MIN (used_bytes - 1, inf_host_disk_get_job_limit (self)));
}

/* Returns the space that @requester would have after all possible inf_host_disk_reclaim() calls. */
static guint64
count_attainable_bytes (InfHostDisk *self, InfHostLease *requester)
{
  g_autoptr (GPtrArray) leases
      = list_reclaimable (self, requester, inf_host_disk_get_job_limit (self));
  guint64 limit_bytes = inf_host_disk_get_job_limit (self);
  guint64 used_bytes = count_disk_bytes (self);

  for (guint i = 0; i < leases->len; i++)
    used_bytes -= inf_host_lease_get_disk_bytes (leases->pdata[i]);
  return limit_bytes - MIN (used_bytes, limit_bytes);
}

/* Checks the disk limit before @lease downloads its files or copies a checkpoint. Output files that
 * have not been retrieved count too. Deletes preemptible leases if space is short and that helps.
 * Fails with #INF_ERROR_TOO_LARGE. */
gboolean
inf_host_disk_make_space (InfHostDisk *self, InfHostLease *lease, guint64 needed_bytes,
                          GError **error)
{
  guint64 limit_bytes = inf_host_disk_get_job_limit (self);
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
  guint64 limit_bytes = inf_host_disk_get_job_limit (self);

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
