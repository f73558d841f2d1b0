#include "grid/host/collect/inf-lease-collector.h"

#include "common/inf-blocking.h"
#include "discovery/identity/inf-signed.h"
#include "grid/host/collect/inf-checkpoint-dir.h"
#include "grid/runtime/sandbox/inf-sandbox.h"

#include <string.h>

struct _InfLeaseCollector
{
  InfJobContext *context;
  InfLease *lease;
  InfLeaseFiles *files;
  InfLeaseFollowers *followers;
  InfStorePins *pins; /* the files of the last successful run, or NULL */
  InfCopy *copy;      /* (nullable) (unowned): the progress of the latest run */
  guint n_runs;       /* a submitter may repeat its request before the first run has ended */
  gint64 listed_us;
  gboolean needs_folder;
};

typedef struct
{
  InfLeaseCollector *collector;
  GTask *task;
  InfLeaseOutputs *outputs;
  InfStorePins *pins;
  InfCopy *copy;
} Run;

/* The arguments must outlive the result. */
InfLeaseCollector *
inf_lease_collector_new (InfJobContext *context, InfLease *lease, InfLeaseFiles *files,
                         InfLeaseFollowers *followers)
{
  InfLeaseCollector *self = g_new0 (InfLeaseCollector, 1);

  self->context = context;
  self->lease = lease;
  self->files = files;
  self->followers = followers;
  return self;
}

/* No run may be in progress. */
void
inf_lease_collector_free (InfLeaseCollector *self)
{
  g_clear_pointer (&self->pins, inf_store_pins_free);
  g_free (self);
}

/* Lists the last savepoint of a batch in place of its folder. */
static void
load_tasks_in_thread (gpointer data, GError **error)
{
  Run *run = data;
  InfLeaseCollector *self = run->collector;
  g_autoptr (GBytes) statement = inf_checkpoint_dir_load (
      inf_lease_files_get_dir (self->files), self->context->store, run->pins, run->copy);
  g_autoptr (InfCheckpoint) checkpoint
      = statement ? inf_signed_decode (&inf_checkpoint_type, statement, NULL) : NULL;

  run->outputs->is_savepoint = TRUE;
  if (checkpoint)
    {
      run->outputs->list = checkpoint->list;
      run->outputs->n_tasks = (guint)checkpoint->generation;
    }
}

static void
collect_in_thread (gpointer data, GError **error)
{
  Run *run = data;
  InfLeaseCollector *self = run->collector;
  const InfLeasePrepare *prepare = inf_lease_files_get_prepare (self->files);
  InfLeaseDir *dir = inf_lease_files_get_dir (self->files);
  gboolean has_inputs_only
      = prepare->shares_folder && prepare->own_index != INF_SANDBOX_FIRST_HOST_INDEX;

  if (prepare->checkpoint_files[0])
    {
      run->outputs->is_interrupted
          = !inf_checkpoint_dir_is_complete (dir, prepare->checkpoint_files);
      if (run->outputs->is_interrupted)
        run->outputs->checkpoint
            = inf_checkpoint_dir_load (dir, self->context->store, run->pins, run->copy);
    }
  if (!has_inputs_only)
    inf_lease_dir_collect (dir, self->context->store, run->pins, run->copy, run->outputs, error);
}

/* Allows the payer and the current reader to download the files that were listed last. */
void
inf_lease_collector_grant (InfLeaseCollector *self)
{
  const InfPeerId *reader = inf_lease_followers_get_reader (self->followers);

  if (!self->pins)
    return;
  inf_store_pins_grant (self->pins, &inf_lease_files_get_tenant (self->files)->payer);
  if (reader)
    inf_store_pins_grant (self->pins, reader);
}

static void
on_collected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Run *run = user_data;
  g_autoptr (GTask) task = run->task;
  g_autoptr (InfLeaseOutputs) outputs = run->outputs;
  InfLeaseCollector *self = run->collector;
  GError *error = NULL;

  self->n_runs--;
  self->listed_us = g_get_monotonic_time ();
  if (self->copy == run->copy)
    self->copy = NULL;
  else
    inf_error_set (&error, INF_ERROR_CANCELLED,
                   "a newer request for the outputs has replaced this one");
  inf_copy_unref (run->copy);
  if (error || !g_task_propagate_boolean (G_TASK (result), &error))
    {
      inf_store_pins_free (run->pins);
      g_task_return_error (task, error);
      return;
    }
  g_clear_pointer (&self->pins, inf_store_pins_free);
  self->pins = run->pins;
  inf_lease_collector_grant (self);
  g_task_return_pointer (task, inf_lease_outputs_sign (outputs, self->context->keypair),
                         (GDestroyNotify)g_bytes_unref);
}

/* Makes a run that is still hashing files fail. Nobody pays for that work. */
void
inf_lease_collector_cancel (InfLeaseCollector *self)
{
  if (self->copy)
    inf_copy_cancel (self->copy);
}

/**
 * inf_lease_collector_run_async:
 * @self: the collector of a lease whose files are staged
 * @discarded: (nullable): the files that were lost with the sandbox's temporary directory
 * @is_end_confirmed: see #InfLeaseOutputs
 * @is_savepoint: likewise; the lease may then be running
 */
void
inf_lease_collector_run_async (InfLeaseCollector *self, const char *const *discarded,
                               gboolean is_end_confirmed, gboolean is_savepoint,
                               GAsyncReadyCallback callback, gpointer user_data)
{
  Run *run = g_new0 (Run, 1);

  inf_lease_collector_cancel (self);
  self->n_runs++;
  run->collector = self;
  run->task = g_task_new (NULL, NULL, callback, user_data);
  run->pins = inf_store_pins_new (self->context->store);
  self->copy = inf_copy_new ();
  run->copy = self->copy;
  run->outputs = inf_record_new (&inf_lease_outputs_type);
  memcpy (run->outputs->lease_id, inf_lease_get_terms (self->lease)->lease_id,
          INF_LEASE_ID_SIZE_BYTES);
  run->outputs->is_end_confirmed = is_end_confirmed;
  for (; discarded && *discarded; discarded++)
    inf_file_list_add_missing (run->outputs->files, *discarded, INF_MISSING_TEMPORARY);
  inf_blocking_run (is_savepoint ? load_tasks_in_thread : collect_in_thread, run, NULL,
                    on_collected, run);
  self->needs_folder |= !is_savepoint;
}

/* Returns: (transfer full) (nullable): the signed #InfLeaseOutputs */
GBytes *
inf_lease_collector_run_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

static void
cache_in_thread (gpointer data, GError **error)
{
  g_autofree InfLeaseCollector *self = data;
  InfStore *store = self->context->store;
  const GArray *ids = inf_store_pins_get_ids (self->pins);
  g_autoptr (GArray) objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
  InfStoreObject stored;

  for (guint i = 0; i < ids->len; i++)
    if (inf_store_stat (store, &g_array_index (ids, InfObjectId, i), &stored)
        && inf_store_is_untouched (store, &stored.id))
      g_array_append_vals (objects, &(InfObject){ stored.id, stored.size_bytes }, 1);
  inf_file_cache_keep_worthwhile (
      self->context->file_cache, objects, &inf_lease_files_get_tenant (self->files)->id,
      inf_lease_files_get_prepare (self->files)->program_name, G_MAXUINT64);
  /* Only an object without other links can move into a tree of inputs. */
  inf_tree_remove (inf_lease_dir_get_job_path (inf_lease_files_get_dir (self->files)), NULL);
  for (guint i = 0; i < objects->len; i++)
    inf_store_note_unlinked (store, &g_array_index (objects, InfObject, i).id);
  inf_store_pins_free (self->pins);
}

static void
on_cached (GObject *source, GAsyncResult *result, gpointer files)
{
  g_object_unref (files);
}

/* Caches the outputs of a closed lease, because they are often the inputs of the next job. */
void
inf_lease_collector_cache_outputs (InfLeaseCollector *self)
{
  if (!self->pins || self->n_runs > 0)
    return;
  /* The thread outlives the collector, so it gets a copy. The files keep the context alive. */
  inf_blocking_run (cache_in_thread, g_memdup2 (self, sizeof *self), NULL, on_cached,
                    g_object_ref (self->files));
  self->pins = NULL;
}

/* Overwrites the sizes in @progress while files are being hashed. */
void
inf_lease_collector_get_progress (InfLeaseCollector *self, InfLeaseProgress *progress)
{
  if (self->copy)
    inf_copy_get_progress (self->copy, &progress->done_bytes, &progress->size_bytes);
}

/* Returns whether the files in the job folder were requested. */
gboolean
inf_lease_collector_needs_folder (InfLeaseCollector *self)
{
  return self->needs_folder;
}

gboolean
inf_lease_collector_is_running (InfLeaseCollector *self)
{
  return self->n_runs > 0;
}

/* Returns: the monotonic time when the last run ended, or 0 */
gint64
inf_lease_collector_get_listed_us (InfLeaseCollector *self)
{
  return self->listed_us;
}

/* Returns: the monotonic time of a follower's last download; 0 if there are no outputs yet */
gint64
inf_lease_collector_get_served_us (InfLeaseCollector *self)
{
  const InfPeerId *payer = &inf_lease_files_get_tenant (self->files)->payer;
  const InfPeerId *reader = inf_lease_followers_get_reader (self->followers);

  if (!self->pins)
    return 0;
  gint64 payer_us = inf_files_get_served_us (self->context->files, payer);
  gint64 reader_us = reader ? inf_files_get_served_us (self->context->files, reader) : 0;
  return MAX (payer_us, reader_us);
}
