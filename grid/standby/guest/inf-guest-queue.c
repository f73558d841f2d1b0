#include "grid/standby/guest/inf-guest-queue.h"

#include "common/inf-base32.h"
#include "common/inf-blocking.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/standby/guest/inf-overlay.h"
#include "grid/submit/array/inf-array.h"
#include "grid/submit/inf-job-dependencies.h"
#include "libinfinity/spec/inf-dependency.h"

#include <string.h>

#define RETRY_MS 50

G_DEFINE_FINAL_TYPE (InfGuestQueue, inf_guest_queue, G_TYPE_OBJECT)

static void
inf_guest_queue_finalize (GObject *object)
{
  InfGuestQueue *self = INF_GUEST_QUEUE (object);

  g_hash_table_unref (self->awaited);
  g_hash_table_unref (self->by_id);
  g_ptr_array_unref (self->copies);
  inf_result_writer_free (self->writer);
  g_object_unref (self->recorder);
  g_object_unref (self->runs);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_guest_queue_parent_class)->finalize (object);
}

static void
inf_guest_queue_class_init (InfGuestQueueClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_guest_queue_finalize;
}

static void
inf_guest_queue_init (InfGuestQueue *self)
{
  self->by_id = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->awaited = g_hash_table_new (g_str_hash, g_str_equal);
}

static void
on_job_activated (InfJobQueue *jobs, InfActiveJob *active, InfGuestQueue *self)
{
  const InfJobCopy *copy = g_hash_table_lookup (self->by_id, active->job->id_text);
  InfArray *array = inf_job_queue_lookup_array (jobs, active->job);

  /* A driver borrows the writer, and may outlive the queue while its last calls return. */
  g_object_set_data_full (G_OBJECT (active->driver), "guest-queue", g_object_ref (self),
                          g_object_unref);
  inf_run_recorder_watch (self->recorder, active,
                          g_hash_table_contains (self->awaited, active->job->id_text));
  if (array && copy && copy->tasks
      && g_bytes_get_size (copy->tasks) == active->job->findings->n_tasks)
    inf_array_set_groups (array, copy->tasks);
}

/* Returns: (transfer full): the ids of all jobs that @job waits for, also through others */
static GHashTable *
list_ancestors (InfGuestQueue *self, const InfJob *job)
{
  GHashTable *ids = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GPtrArray) specs = g_ptr_array_new ();

  g_ptr_array_add (specs, (gpointer)job->spec);
  for (guint i = 0; i < specs->len; i++)
    for (char **item = ((InfJobSpec *)specs->pdata[i])->after; *item; item++)
      {
        const char *id = inf_dependency_get_job (*item);
        const InfJobCopy *copy = g_hash_table_lookup (self->by_id, id);

        if (copy && g_hash_table_add (ids, (char *)id))
          g_ptr_array_add (specs, copy->spec);
      }
  return ids;
}

/* Returns: (nullable): the outputs of @run that its submitter had when it made @copy */
static const InfObject *
find_saved (const InfJobCopy *copy, const InfKeptRun *run)
{
  for (guint i = 0; i < copy->runs->len; i++)
    {
      const InfSharedRun *shared = copy->runs->pdata[i];

      if (memcmp (inf_shared_run_get_terms (shared, 0)->job_id,
                  inf_shared_run_get_terms (&run->shared, 0)->job_id, INF_JOB_ID_SIZE_BYTES)
          == 0)
        return &shared->saved;
    }
  return NULL;
}

static void
add_ancestors (InfGuestQueue *self, const InfJob *job, InfOverlay *overlay)
{
  g_autoptr (GHashTable) ids = list_ancestors (self, job);
  g_autoptr (GHashTable) ancestors
      = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, inf_record_unref);
  GHashTableIter iter;
  char *id;

  g_hash_table_iter_init (&iter, ids);
  while (g_hash_table_iter_next (&iter, (gpointer *)&id, NULL))
    {
      const InfJobCopy *copy = g_hash_table_lookup (self->by_id, id);
      InfJob *ancestor = inf_job_queue_get (self->jobs, id, NULL);

      if (!ancestor)
        continue;
      g_hash_table_insert (ancestors, id, ancestor);
      inf_overlay_add_unexported (overlay, ancestor, &copy->unexported);
    }
  /* A run starts after those of its own ancestors. */
  for (guint i = 0; i < self->runs->all->len; i++)
    {
      const InfKeptRun *run = self->runs->all->pdata[i];
      g_autofree char *job_id = inf_base32_encode (run->shared.job_id, sizeof run->shared.job_id);
      const InfJob *ancestor = g_hash_table_lookup (ancestors, job_id);

      if (ancestor)
        inf_overlay_add_run (overlay, ancestor, run,
                             find_saved (g_hash_table_lookup (self->by_id, job_id), run));
    }
}

static gboolean
save_overlay (InfGuestQueue *self, InfActiveJob *active, InfOverlay *overlay, GError **error)
{
  g_autofree char *name = g_strconcat ("overlay/", active->job->id_text, NULL);

  return inf_standby_store_hold (self->runs->store, &self->runs->guest, name,
                                 inf_overlay_get_objects (overlay), error)
         && inf_job_store_put_inputs (active->driver->job_store, active->job->id_text,
                                      inf_overlay_get_snapshot (overlay), error);
}

static void release_next (gpointer queue);

static void
on_overlay_applied (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfGuestQueue) self = user_data;
  g_autoptr (InfOverlay) overlay = g_steal_pointer (&self->overlay);
  g_autoptr (GError) error = NULL;

  if (!self->jobs)
    return;
  g_autoptr (InfActiveJob) active = g_queue_pop_head (&self->due);
  if (g_task_propagate_boolean (G_TASK (result), &error))
    save_overlay (self, active, overlay, &error);
  inf_job_dependencies_release (active, error);
  release_next (self);
}

/* It starts from the copy's snapshot, so a release that was interrupted adds no line twice. */
static GBytes *
load_snapshot (InfGuestQueue *self, const InfJob *job, GError **error)
{
  const InfJobCopy *copy = g_hash_table_lookup (self->by_id, job->id_text);
  g_autoptr (InfJobSnapshot) snapshot
      = inf_job_copy_load_snapshot (self->context->store, &copy->snapshot, error);

  return snapshot ? inf_job_snapshot_encode (snapshot) : NULL;
}

static void
release_next (gpointer queue)
{
  InfGuestQueue *self = queue;

  g_clear_handle_id (&self->retry_timer, g_source_remove);
  if (self->overlay || g_queue_is_empty (&self->due))
    return;
  /* The overlay needs the lists of the ancestors' inputs. */
  if (self->runs->n_busy > 0)
    {
      self->retry_timer = g_timeout_add_once (RETRY_MS, release_next, self);
      return;
    }
  InfActiveJob *active = g_queue_peek_head (&self->due);
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) snapshot = load_snapshot (self, active->job, &error);
  if (!snapshot)
    {
      g_autoptr (InfActiveJob) failed = g_queue_pop_head (&self->due);

      self->retry_timer = g_timeout_add_once (0, release_next, self);
      inf_job_dependencies_release (failed, error);
      return;
    }
  self->overlay = inf_overlay_new (self->context->store, active->job, snapshot,
                                   inf_run_recorder_get_free_bytes (self->recorder));
  add_ancestors (self, active->job, self->overlay);
  inf_blocking_run (inf_overlay_apply, self->overlay, NULL, on_overlay_applied,
                    g_object_ref (self));
}

static void
on_release_due (InfJobQueue *jobs, InfActiveJob *active, InfGuestQueue *self)
{
  if (!g_hash_table_contains (self->by_id, active->job->id_text))
    return;
  g_queue_push_tail (&self->due, g_object_ref (active));
  release_next (self);
}

/**
 * inf_guest_queue_new:
 * @context: a guest context
 * @copies: from inf_guest_jobs_import()
 */
InfGuestQueue *
inf_guest_queue_new (InfJobContext *context, InfJobStore *job_store, InfKeptRuns *runs,
                     GPtrArray *copies)
{
  InfGuestQueue *self = g_object_new (INF_TYPE_GUEST_QUEUE, NULL);

  self->context = inf_job_context_ref (context);
  self->runs = g_object_ref (runs);
  self->copies = g_ptr_array_ref (copies);
  for (guint i = 0; i < copies->len; i++)
    {
      InfJobCopy *copy = copies->pdata[i];

      g_hash_table_insert (self->by_id, inf_base32_encode (copy->id, sizeof copy->id), copy);
      for (char **item = copy->spec->after; *item; item++)
        g_hash_table_add (self->awaited, (char *)inf_dependency_get_job (*item));
    }
  self->recorder = inf_run_recorder_new (context, runs);
  const InfOutputSink sink = inf_run_recorder_get_sink (self->recorder);
  self->writer = inf_result_writer_new_for_guest (job_store, &sink);
  self->jobs = inf_job_queue_new (context, job_store, self->writer);
  inf_job_queue_watch_peers (self->jobs);
  g_signal_connect_object (self->jobs, "job-activated", G_CALLBACK (on_job_activated), self, 0);
  g_signal_connect_object (self->jobs, "release-due", G_CALLBACK (on_release_due), self, 0);
  return self;
}

/* A guest must not make this node read or stop a lease of another job. */
static bool
may_adopt (InfGuestQueue *self, const InfSharedRun *shared, const GPtrArray *own_leases)
{
  if (inf_shared_run_is_paid_by (shared, &self->context->principal))
    return true;
  if (!inf_shared_run_is_paid_by (shared, inf_keypair_get_peer_id (self->context->keypair)))
    return false;
  for (guint i = 0; i < shared->leases->len; i++)
    {
      const InfLeaseName name = inf_lease_name_of (shared, i);

      if (!inf_lease_names_contain (own_leases, &name))
        return false;
    }
  return true;
}

/* The list of a batch names files that were not sent, so it must never be staged. */
static gboolean
adopt_run (InfGuestQueue *self, InfActiveJob *active, const InfSharedRun *shared, InfRun *run,
           GError **error)
{
  const InfJobCopy *copy = g_hash_table_lookup (self->by_id, active->job->id_text);
  InfStore *store = self->context->store;
  g_autoptr (InfJobSnapshot) snapshot = inf_job_copy_load_snapshot (store, &copy->snapshot, error);

  if (!snapshot)
    return FALSE;
  if (inf_object_is_known (&shared->inputs))
    {
      InfFileList *inputs = inf_stored_list_get (store, &shared->inputs, error);

      if (!inputs)
        return FALSE;
      inf_file_list_unref (snapshot->files);
      snapshot->files = inputs;
    }
  run->batch.n_prior = shared->n_prior;
  return inf_job_queue_adopt (self->jobs, active, run, snapshot, error);
}

static void
adopt (InfGuestQueue *self, InfActiveJob *active, const InfSharedRun *shared)
{
  const InfLeaseTerms *first = inf_shared_run_get_terms (shared, 0);
  g_autoptr (GError) error = NULL;

  if (inf_job_has_adopted (active->job, first->lease_id) || inf_job_is_finished (active->job)
      || inf_job_queue_find_runner (self->jobs, first->job_id))
    return;
  g_autoptr (InfRun) run = inf_shared_run_adopt (
      shared, active->job, inf_keypair_get_peer_id (self->context->keypair),
      inf_gossip_get_membership (self->context->gossip), g_get_real_time ());
  if (run && !adopt_run (self, active, shared, run, &error))
    g_message ("cannot take over a run of job %s: %s", active->job->name, error->message);
}

/* Resumes the jobs, and follows the runs that the copy lists.
 * @own_leases: (element-type InfLeaseName): those that this node has taken for the guest */
void
inf_guest_queue_start (InfGuestQueue *self, const GPtrArray *own_leases)
{
  inf_job_queue_resume (self->jobs);
  g_autoptr (GPtrArray) list = inf_job_queue_list_active (self->jobs);

  for (guint i = 0; i < list->len; i++)
    {
      InfActiveJob *active = list->pdata[i];
      const InfJobCopy *copy = g_hash_table_lookup (self->by_id, active->job->id_text);

      for (guint k = 0; copy && k < copy->runs->len; k++)
        if (may_adopt (self, copy->runs->pdata[k], own_leases))
          adopt (self, active, copy->runs->pdata[k]);
    }
}

/* Suspends all jobs, as if this node had lost power. Their programs keep running. */
void
inf_guest_queue_stop (InfGuestQueue *self)
{
  g_autoptr (InfJobQueue) jobs = g_steal_pointer (&self->jobs);
  g_autoptr (GPtrArray) list = inf_job_queue_list_active (jobs);

  inf_run_recorder_stop (self->recorder);
  g_signal_handlers_disconnect_by_data (jobs, self);
  g_clear_handle_id (&self->retry_timer, g_source_remove);
  g_queue_clear_full (&self->due, g_object_unref);
  for (guint i = 0; i < list->len; i++)
    inf_active_job_suspend (list->pdata[i]);
}
