#include "grid/host/inf-software-download.h"

#include "common/inf-error.h"
#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/inf-store-pins.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-stored-list.h"

#include <sodium.h>
#include <string.h>
#include <unistd.h>

/* The steps of a download. Only the first two run if the cache has everything.
 *
 *   wait for the leader ─▶ open the cache entry ─▶ process the batches ─▶ commit
 *                            │            ▲
 *                            ▼            │
 *                         download the manifest
 *
 * A batch is the files of one pack or one proof. Several are in progress at once, so that the
 * submitter packs, the network transfers and this host unpacks at the same time:
 *
 *   NEW ─▶ REQUESTED ─▶ PACKED ─▶ FETCHING ─▶ VERIFYING ─▶ DONE
 *              └────────────── proof ────────────▲ */

#define MAX_FETCHING 2
#define MAX_OTHER_SOURCES 4
#define MAX_KEPT_BYTES (512 * 1024 * 1024)
#define BUFFER_BYTES (128 * 1024)
/* A decoded manifest and its cache entry need about this multiple of its encoded size. */
#define MANIFEST_MEMORY_FACTOR 4
#define MIN_MEMORY_BYTES (64 * 1024 * 1024)

typedef enum
{
  BATCH_NEW,
  BATCH_REQUESTED,
  BATCH_PACKED,
  BATCH_FETCHING,
  BATCH_VERIFYING,
  BATCH_DONE,
} BatchState;

typedef struct
{
  InfSoftwareDownload *download;
  BatchState state;
  InfSoftwareRequest request;
  InfObject reply;
  InfStorePins *pins; /* non-NULL while the pack takes disk space */
  guint64 content_bytes;
  guint64 fetched_bytes; /* the part of @content_bytes that has arrived */
} Batch;

struct _InfSoftwareDownload
{
  GObject parent;

  InfJobContext *context;
  InfFiles *files;
  InfEndpoint *submitter;
  GPtrArray *other_hosts; /* of InfEndpoint, starting with the one after this host */
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  InfObject manifest_object;
  char *program_name;
  InfSoftwareLimits limits; /* its service is a weak pointer */
  guint64 space_bytes;      /* for the cache and the packs, when the last thread was started */

  GTask *task; /* non-NULL while running; keeps this object alive */
  InfSoftwareDownload *leader;
  GCancellable *cancellable;
  InfCopy *local;     /* counts the local files that opening the entry reads */
  InfCopy *verifying; /* counts the content that is unpacked, proven or copied into the tree */
  guint n_pending;    /* calls, fetches and threads */
  GError *error;

  /* The thread that opens the cache entry sets these, and then @is_open is set. */
  InfManifest *manifest;
  InfCachedSoftware *software;
  GPtrArray *batches;
  guint64 largest_pack_bytes;

  InfStorePins *manifest_pins; /* non-NULL once the manifest had to be downloaded */
  gboolean is_open;
  gint64 opened_us;
  guint64 pack_bytes; /* the packs on disk or being downloaded */
};

G_DEFINE_FINAL_TYPE (InfSoftwareDownload, inf_software_download, G_TYPE_OBJECT)

static void
batch_free (gpointer data)
{
  Batch *batch = data;

  g_array_unref (batch->request.indexes);
  inf_store_pins_free (batch->pins);
  g_free (batch);
}

static void
inf_software_download_finalize (GObject *object)
{
  InfSoftwareDownload *self = INF_SOFTWARE_DOWNLOAD (object);

  g_clear_weak_pointer (&self->limits.service);
  g_ptr_array_unref (self->batches);
  inf_store_pins_free (self->manifest_pins);
  inf_cached_software_free (self->software);
  inf_manifest_unref (self->manifest);
  g_clear_error (&self->error);
  g_free (self->program_name);
  inf_copy_unref (self->verifying);
  inf_copy_unref (self->local);
  g_object_unref (self->cancellable);
  g_ptr_array_unref (self->other_hosts);
  inf_endpoint_unref (self->submitter);
  g_object_unref (self->files);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_software_download_parent_class)->finalize (object);
}

static void
inf_software_download_class_init (InfSoftwareDownloadClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_software_download_finalize;
  g_signal_new ("ended", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_software_download_init (InfSoftwareDownload *self)
{
  self->other_hosts = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_endpoint_unref);
  self->cancellable = g_cancellable_new ();
  self->local = inf_copy_new ();
  self->verifying = inf_copy_new ();
  self->batches = g_ptr_array_new_with_free_func (batch_free);
}

/**
 * inf_software_download_new:
 * @prepare: the job; if it has no software environment, the download only makes space for its
 *   inputs
 *
 * Returns: (transfer full): a download that has not started
 */
InfSoftwareDownload *
inf_software_download_new (InfJobContext *context, InfEndpoint *submitter,
                           const InfLeasePrepare *prepare, const InfSoftwareLimits *limits)
{
  InfSoftwareDownload *self = g_object_new (INF_TYPE_SOFTWARE_DOWNLOAD, NULL);
  const InfPeerId *submitter_id = inf_endpoint_get_peer_id (submitter);
  GPtrArray *participants = prepare->participants;

  self->context = inf_job_context_ref (context);
  self->files = inf_files_ref_for_peer (context->files, submitter_id);
  self->submitter = inf_endpoint_ref (submitter);
  memcpy (self->job_id, prepare->job_id, sizeof self->job_id);
  self->manifest_object = prepare->manifest;
  self->program_name = g_strdup (prepare->program_name);
  self->limits = *limits;
  if (limits->service)
    g_object_add_weak_pointer (limits->service, (gpointer *)&self->limits.service);
  for (guint i = 0; i < participants->len; i++)
    {
      const InfLeaseParticipant *other
          = participants->pdata[(prepare->own_index + i) % participants->len];
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (context->gossip, &other->peer_id);

      if (info && !info->is_self && !inf_peer_id_equal (&info->id, submitter_id))
        g_ptr_array_add (self->other_hosts,
                         inf_endpoint_new (&info->id, (const char *const *)info->addresses));
    }
  return self;
}

/* Returns: the disk space for the whole cache and this download's packs. Other leases change it. */
guint64
inf_software_download_get_space (InfSoftwareDownload *self)
{
  guint64 space_bytes
      = self->limits.service ? self->limits.get_space_bytes (self->limits.service) : G_MAXUINT64;

  return space_bytes + MIN (inf_software_download_get_disk_bytes (self), G_MAXUINT64 - space_bytes);
}

/* Returns: the disk space for this download's packs. That of the largest one is reserved. */
static guint64
get_pack_space (InfSoftwareDownload *self)
{
  guint64 space_bytes = inf_software_download_get_space (self);
  guint64 used_bytes = inf_software_cache_get_used_bytes (self->context->software_cache);

  return MAX (space_bytes - MIN (used_bytes, space_bytes), self->largest_pack_bytes);
}

static void
finish (InfSoftwareDownload *self)
{
  g_autoptr (GTask) task = g_steal_pointer (&self->task);

  g_clear_pointer (&self->manifest_pins, inf_store_pins_free);
  if (self->error)
    {
      g_clear_pointer (&self->software, inf_cached_software_free);
      /* This code lets the job try other hosts. */
      if (g_error_matches (self->error, INF_ERROR, INF_ERROR_TOO_LARGE))
        self->error->code = INF_ERROR_REFUSED;
      g_task_return_error (task, g_error_copy (self->error));
    }
  else
    g_task_return_boolean (task, TRUE);
  g_signal_emit_by_name (self, "ended");
}

/* Takes ownership of @error, and stops all steps. The first error is the result. */
static void
fail (InfSoftwareDownload *self, GError *error)
{
  if (self->error)
    g_error_free (error);
  else
    self->error = error;
  inf_copy_cancel (self->local);
  inf_copy_cancel (self->verifying);
  g_cancellable_cancel (self->cancellable);
}

/* Ends one pending step, and the whole download once it has failed and is idle. Takes ownership of
 * @error, which may be NULL. Returns whether to continue. */
static gboolean
end_step (InfSoftwareDownload *self, GError *error)
{
  if (error)
    fail (self, error);
  self->n_pending--;
  if (!self->error)
    return TRUE;
  if (self->n_pending == 0)
    finish (self);
  return FALSE;
}

static gboolean
end_thread (InfSoftwareDownload *self, GAsyncResult *result)
{
  GError *error = NULL;

  g_task_propagate_boolean (G_TASK (result), &error);
  return end_step (self, error);
}

/* The task holds no reference, so that the download is never finalized in a worker thread. */
static void
start_thread (InfSoftwareDownload *self, GTaskThreadFunc func, GAsyncReadyCallback callback,
              gpointer data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, data);

  self->n_pending++;
  g_task_set_task_data (task, data, NULL);
  g_task_run_in_thread (task, func);
}

static void
return_from_thread (GTask *task, GError *error)
{
  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_boolean (task, TRUE);
}

static gboolean
read_pack (void *buffer, gsize size_bytes, gpointer reader, GError **error)
{
  return inf_pack_reader_read (reader, buffer, size_bytes, error);
}

static gboolean
unpack (InfSoftwareDownload *self, const Batch *batch, GError **error)
{
  const GArray *indexes = batch->request.indexes;
  const InfObject pack = batch->reply;
  guint64 size_bytes;
  int fd = inf_store_open_object (self->context->store, &pack.id, &size_bytes, error);

  if (fd < 0)
    return FALSE;
  g_autoptr (InfPackReader) reader = inf_pack_reader_new (fd, self->verifying);
  for (guint i = 0; i < indexes->len; i++)
    if (!inf_cached_software_add (self->software, g_array_index (indexes, guint32, i), read_pack,
                                  reader, error))
      return FALSE;
  return TRUE;
}

static gboolean
check_proof (InfSoftwareDownload *self, const Batch *batch, GError **error)
{
  const GArray *indexes = batch->request.indexes;
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  g_autofree guint8 *buffer = g_malloc (BUFFER_BYTES);
  guint8 proof[INF_SHA256_SIZE_BYTES];

  inf_sha256_update (hash, batch->request.nonce, sizeof batch->request.nonce);
  for (guint i = 0; i < indexes->len; i++)
    {
      int fd = inf_cached_software_open_content (self->software,
                                                 g_array_index (indexes, guint32, i), error);
      gssize n;

      if (fd < 0)
        return FALSE;
      while ((n = read (fd, buffer, BUFFER_BYTES)) > 0
             && inf_copy_advance (self->verifying, (guint64)n, error))
        inf_sha256_update (hash, buffer, (gsize)n);
      close (fd);
      if (n < 0)
        g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, "cannot read the software cache");
      if (n != 0)
        return FALSE;
    }
  inf_sha256_finish (hash, proof);
  if (sodium_memcmp (proof, batch->reply.id.bytes, sizeof proof) == 0)
    return TRUE;
  return inf_error_set (error, INF_ERROR_CORRUPT,
                        "the submitter's copy of the job's software does not match the cached one; "
                        "the host's owner can run 'infinity cache clear'");
}

static void
verify_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Batch *batch = task_data;
  GError *error = NULL;

  if (batch->request.wants_proof)
    check_proof (batch->download, batch, &error);
  else
    unpack (batch->download, batch, &error);
  return_from_thread (task, error);
}

static void advance (InfSoftwareDownload *self);

static void
on_verified (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Batch *batch = user_data;

  batch->state = BATCH_DONE;
  if (end_thread (batch->download, result))
    advance (batch->download);
}

static void
verify (Batch *batch)
{
  batch->state = BATCH_VERIFYING;
  batch->fetched_bytes = batch->content_bytes;
  start_thread (batch->download, verify_in_thread, on_verified, batch);
}

static void
on_pack_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Batch *batch = user_data;
  InfSoftwareDownload *self = batch->download;
  GError *error = NULL;

  inf_files_fetch_finish (INF_FILES (source), result, &error);
  if (!end_step (self, error))
    return;
  /* Share the pack only now. Otherwise a submitter could name any object in this node's store. */
  for (guint i = 0; i < self->other_hosts->len; i++)
    inf_store_pins_grant (batch->pins, inf_endpoint_get_peer_id (self->other_hosts->pdata[i]));
  verify (batch);
  advance (self);
}

static void
on_pack_progress (const InfFetchProgress *progress, gpointer user_data)
{
  Batch *batch = user_data;

  if (progress->size_bytes > 0)
    batch->fetched_bytes = (guint64)((double)batch->content_bytes * (double)progress->got_bytes
                                     / (double)progress->size_bytes);
}

static void
fetch_pack (InfSoftwareDownload *self, Batch *batch)
{
  const InfObject pack = batch->reply;

  batch->state = BATCH_FETCHING;
  batch->pins = inf_store_pins_new (self->context->store);
  inf_store_pins_add (batch->pins, &pack.id);
  self->pack_bytes += pack.size_bytes;
  self->n_pending++;
  guint fetch = inf_files_fetch_async (self->files, self->submitter, &pack, 1, self->cancellable,
                                       on_pack_progress, batch, on_pack_fetched, batch);
  /* The swarm only connects hosts that download at the same time. Hosts that are ahead have the
   * whole pack, and the others refuse at once. */
  for (guint i = 0; inf_object_is_chunked (pack.size_bytes)
                    && i < MIN (self->other_hosts->len, MAX_OTHER_SOURCES);
       i++)
    inf_files_add_source (self->files, fetch, self->other_hosts->pdata[i]);
}

static void
on_replied (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Batch *batch = user_data;
  InfSoftwareDownload *self = batch->download;
  GError *error = NULL;
  InfObject *reply = NULL;

  if (inf_rpc_call_finish (result, &reply, &error))
    batch->reply = *reply;
  inf_record_unref (reply);
  if (!error && batch->reply.size_bytes > inf_pack_get_max_size (batch->content_bytes))
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_INVALID,
                         "the job's software is larger than the submitter declared");
  if (!end_step (self, error))
    return;
  if (batch->request.wants_proof)
    verify (batch);
  else
    batch->state = BATCH_PACKED;
  advance (self);
}

static void
request_batch (InfSoftwareDownload *self, Batch *batch)
{
  batch->state = BATCH_REQUESTED;
  self->n_pending++;
  inf_rpc_call_async (self->context->links, self->submitter, &inf_method_software_files,
                      &batch->request, self->cancellable, on_replied, batch);
}

/* Removes unpacked packs, oldest first. Returns whether all packs now fit into @max_bytes. */
static gboolean
drop_packs (InfSoftwareDownload *self, guint64 max_bytes)
{
  for (guint i = 0; i < self->batches->len && self->pack_bytes > max_bytes; i++)
    {
      Batch *batch = self->batches->pdata[i];

      if (batch->state != BATCH_DONE || !batch->pins)
        continue;
      g_clear_pointer (&batch->pins, inf_store_pins_free);
      self->pack_bytes -= batch->reply.size_bytes;
    }
  return self->pack_bytes <= max_bytes;
}

static void
commit_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  InfSoftwareDownload *self = task_data;
  GError *error = NULL;

  inf_cached_software_commit (self->software, self->verifying, &error);
  return_from_thread (task, error);
}

static void
on_committed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  if (end_thread (user_data, result))
    finish (user_data);
}

/* Starts whatever the batches can do next. Packs are downloaded in order, so that the job's hosts
 * download the same ones at the same time. */
static void
advance (InfSoftwareDownload *self)
{
  guint first = 0, n_fetching = 0;
  gboolean may_fetch = TRUE;

  drop_packs (self, self->other_hosts->len > 0 ? MAX_KEPT_BYTES : 0);
  while (first < self->batches->len && ((Batch *)self->batches->pdata[first])->state == BATCH_DONE)
    first++;
  if (first == self->batches->len)
    start_thread (self, commit_in_thread, on_committed, self);
  for (guint i = first; i < MIN (self->batches->len, first + INF_SOFTWARE_REQUEST_WINDOW); i++)
    {
      Batch *batch = self->batches->pdata[i];

      if (batch->state == BATCH_NEW)
        request_batch (self, batch);
      if (batch->state == BATCH_PACKED && may_fetch && n_fetching < MAX_FETCHING
          && drop_packs (self, get_pack_space (self) - batch->reply.size_bytes))
        fetch_pack (self, batch);
      may_fetch = may_fetch && batch->state >= BATCH_FETCHING;
      n_fetching += batch->state == BATCH_FETCHING;
    }
}

/* Returns: the disk space that the largest of the new batches can need */
static guint64
add_batches (InfSoftwareDownload *self, GArray *indexes, gboolean wants_proof)
{
  g_autoptr (GPtrArray) lists = inf_pack_split (self->manifest, indexes);
  guint64 largest_bytes = 0;

  for (guint i = 0; i < lists->len; i++)
    {
      Batch *batch = g_new0 (Batch, 1);

      batch->download = self;
      batch->content_bytes = inf_pack_count_content (self->manifest, lists->pdata[i]);
      memcpy (batch->request.job_id, self->job_id, sizeof self->job_id);
      batch->request.indexes = g_array_ref (lists->pdata[i]);
      batch->request.wants_proof = wants_proof;
      if (wants_proof)
        randombytes_buf (batch->request.nonce, sizeof batch->request.nonce);
      g_ptr_array_add (self->batches, batch);
      largest_bytes = MAX (largest_bytes, inf_pack_get_max_size (batch->content_bytes));
    }
  return largest_bytes;
}

static gboolean
has_space (InfSoftwareDownload *self, guint64 space_bytes)
{
  return inf_software_cache_get_used_bytes (self->context->software_cache)
             + self->largest_pack_bytes
         <= space_bytes;
}

/* Evicts environments until the largest pack fits beside the cache. */
static gboolean
make_space (InfSoftwareDownload *self, GError **error)
{
  InfSoftwareCache *cache = self->context->software_cache;
  guint64 space_bytes = self->space_bytes, needed_bytes = self->largest_pack_bytes;
  guint64 disk_bytes = self->limits.input_bytes + needed_bytes;

  /* The size is 0 until the cache is loaded. */
  if (inf_software_cache_get_used_bytes (cache) == 0 || !has_space (self, space_bytes))
    inf_software_cache_trim (cache, space_bytes - MIN (needed_bytes, space_bytes));
  if (!inf_store_has_space (self->context->store, 0, disk_bytes, NULL))
    {
      /* The first call loads the cache, which makes its size known. */
      inf_software_cache_trim (cache, G_MAXUINT64);
      guint64 before_bytes = inf_software_cache_get_used_bytes (cache);
      inf_software_cache_trim (cache, before_bytes - MIN (disk_bytes, before_bytes));
    }
  guint64 used_bytes = inf_software_cache_get_used_bytes (cache);
  if (used_bytes + needed_bytes <= space_bytes)
    return TRUE;
  g_autofree char *missing = g_format_size (used_bytes + needed_bytes - space_bytes);
  return inf_error_set (
      error, INF_ERROR_TOO_LARGE,
      "not enough disk space: the job's files and software would exceed the host's disk "
      "limit by %s",
      missing);
}

/* Succeeds without opening the entry if the manifest must be downloaded first. */
static gboolean
open_entry (InfSoftwareDownload *self, GError **error)
{
  InfSoftwareCache *cache = self->context->software_cache;
  const InfPeerId *submitter = inf_endpoint_get_peer_id (self->submitter);
  const guint8 *id = self->manifest_object.id.bytes;

  if (!inf_object_is_known (&self->manifest_object) || self->software)
    return make_space (self, error);
  if (self->manifest_pins)
    self->manifest = inf_stored_manifest_get (self->context->store, &self->manifest_object, error);
  else
    self->manifest = inf_software_cache_lookup_manifest (cache, id, submitter);
  if (!self->manifest)
    return !self->manifest_pins;
  self->software
      = inf_software_cache_open (cache, id, self->manifest, submitter, self->limits.can_overlay,
                                 self->space_bytes, self->local, error);
  if (!self->software)
    return FALSE;
  inf_cached_software_describe (self->software, self->program_name);
  g_autoptr (GArray) missing = inf_cached_software_list_missing (self->software);
  g_autoptr (GArray) unproven = inf_cached_software_list_unproven (self->software);
  self->largest_pack_bytes = add_batches (self, missing, FALSE);
  add_batches (self, unproven, TRUE);
  return make_space (self, error);
}

static void
open_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  GError *error = NULL;

  open_entry (task_data, &error);
  return_from_thread (task, error);
}

static void on_opened (GObject *source, GAsyncResult *result, gpointer user_data);

static void
start_opening (InfSoftwareDownload *self)
{
  self->space_bytes = inf_software_download_get_space (self);
  start_thread (self, open_in_thread, on_opened, self);
}

static void
on_manifest_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GError *error = NULL;

  inf_files_fetch_finish (INF_FILES (source), result, &error);
  if (end_step (user_data, error))
    start_opening (user_data);
}

static void
fetch_manifest (InfSoftwareDownload *self)
{
  const InfObject object = self->manifest_object;

  self->n_pending++;
  if (object.size_bytes > inf_software_download_get_space (self)
      || object.size_bytes
             > MAX (self->limits.memory_bytes, MIN_MEMORY_BYTES) / MANIFEST_MEMORY_FACTOR)
    {
      end_step (self, g_error_new_literal (INF_ERROR, INF_ERROR_TOO_LARGE,
                                           "the job's software has too many files for the lease's "
                                           "memory or the host's disk limit"));
      return;
    }
  self->manifest_pins = inf_store_pins_new (self->context->store);
  inf_store_pins_add (self->manifest_pins, &object.id);
  inf_files_fetch_async (self->files, self->submitter, &object, 1, self->cancellable, NULL, NULL,
                         on_manifest_fetched, self);
}

static void
on_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfSoftwareDownload *self = user_data;

  if (!end_thread (self, result))
    return;
  gboolean has_manifest = inf_object_is_known (&self->manifest_object);
  if (has_manifest && !self->software)
    fetch_manifest (self);
  /* Another lease may have taken the space while the thread ran. */
  else if (!has_space (self, inf_software_download_get_space (self)))
    start_opening (self);
  else if (!has_manifest)
    finish (self);
  else
    {
      self->is_open = TRUE;
      self->opened_us = g_get_monotonic_time ();
      advance (self);
    }
}

static void
stop_waiting (InfSoftwareDownload *self)
{
  g_signal_handlers_disconnect_by_data (self->leader, self);
  g_clear_object (&self->leader);
  if (end_step (self, NULL))
    start_opening (self);
}

/**
 * inf_software_download_run_async:
 * @leader: (nullable): a download of the same environment to wait for, so that no file is
 *   downloaded twice; see inf_software_download_is_leading()
 *
 * Runs the download. Call this only once.
 */
void
inf_software_download_run_async (InfSoftwareDownload *download, InfSoftwareDownload *leader,
                                 GAsyncReadyCallback callback, gpointer user_data)
{
  download->task = g_task_new (download, NULL, callback, user_data);
  if (!leader)
    {
      start_opening (download);
      return;
    }
  download->n_pending++;
  download->leader = g_object_ref (leader);
  g_signal_connect_swapped (leader, "ended", G_CALLBACK (stop_waiting), download);
}

/**
 * inf_software_download_run_finish:
 * @ret_manifest: (out) (transfer full) (nullable): %NULL if the job has no software environment
 * @ret_software: (out) (transfer full) (nullable): its complete cache entry
 * @error: #INF_ERROR_REFUSED if the host lacks the space; #INF_ERROR_INVALID or #INF_ERROR_CORRUPT
 *   for wrong data from the submitter; #INF_ERROR_CANCELLED; or an error of the transfer
 */
gboolean
inf_software_download_run_finish (InfSoftwareDownload *download, GAsyncResult *result,
                                  InfManifest **ret_manifest, InfCachedSoftware **ret_software,
                                  GError **error)
{
  if (!g_task_propagate_boolean (G_TASK (result), error))
    return FALSE;
  *ret_manifest = g_steal_pointer (&download->manifest);
  *ret_software = g_steal_pointer (&download->software);
  return TRUE;
}

/* Makes a running download fail as soon as its threads have stopped. */
void
inf_software_download_cancel (InfSoftwareDownload *download)
{
  if (!download->task)
    return;
  fail (download, g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the lease was stopped"));
  if (download->leader)
    stop_waiting (download);
}

gboolean
inf_software_download_is_running (InfSoftwareDownload *download)
{
  return download->task != NULL;
}

/* Returns: whether @download is getting this environment from @submitter, and is not waiting for
 *   another download itself */
gboolean
inf_software_download_is_leading (InfSoftwareDownload *download, const InfPeerId *submitter,
                                  const InfObject *manifest)
{
  return download->task && !download->leader && inf_object_is_known (manifest)
         && inf_peer_id_equal (inf_endpoint_get_peer_id (download->submitter), submitter)
         && memcmp (download->manifest_object.id.bytes, manifest->id.bytes,
                    sizeof manifest->id.bytes)
                == 0;
}

/**
 * inf_software_download_get_progress:
 * @ret_progress: (out): in bytes of uncompressed content. Downloading and unpacking count half each
 *
 * Returns: the size of the content that the host lacked; 0 while that is unknown
 */
guint64
inf_software_download_get_progress (InfSoftwareDownload *download, InfFetchProgress *ret_progress)
{
  InfSoftwareDownload *self = download->leader ? download->leader : download;
  guint64 done_bytes, unused, size_bytes = 0;

  if (!self->is_open)
    {
      *ret_progress = (InfFetchProgress){ 0 };
      inf_copy_get_progress (self->local, &ret_progress->got_bytes, &ret_progress->size_bytes);
      return 0;
    }
  inf_copy_get_progress (self->verifying, &done_bytes, &unused);
  for (guint i = 0; i < self->batches->len; i++)
    {
      const Batch *batch = self->batches->pdata[i];

      done_bytes += batch->fetched_bytes;
      size_bytes += batch->content_bytes;
    }
  guint64 elapsed_ms = (guint64)(g_get_monotonic_time () - self->opened_us) / 1000 + 1;
  *ret_progress = (InfFetchProgress){ .got_bytes = done_bytes / 2,
                                      .size_bytes = size_bytes,
                                      .rate = done_bytes / 2 * 1000 / elapsed_ms };
  return size_bytes;
}

/* Returns: the disk space of the packs that the download holds or has reserved */
guint64
inf_software_download_get_disk_bytes (InfSoftwareDownload *download)
{
  return MAX (download->pack_bytes,
              download->task && download->is_open ? download->largest_pack_bytes : 0);
}
