#include "grid/submit/collect/inf-job-collector.h"

#include "common/inf-clock.h"
#include "common/inf-db.h"
#include "discovery/identity/inf-signed.h"
#include "grid/submit/collect/inf-lookup-reader.h"
#include "grid/submit/job/inf-sent-files.h"

/* Downloads the output files of one host and records them. The job is stopped on the host first, so
 * that no process is still writing them. */

/* The retry interval while the local disk is full or the host is away. */
#define RETRY_MS inf_clock_scale_timeout (2000)
#define MAX_DISK_WAIT_US G_TIME_SPAN_HOUR
#define MAX_HOST_RESTARTS 3
#define MAX_CHECKPOINT_RETRIES 10
/* This node may have been away itself, so it gives up only after this many tries while online. */
#define MIN_TRIES 100

typedef struct
{
  InfRunDriver *driver;
  InfLeaseClients *hosts;
  InfJobCheckpoints *checkpoints;
  InfLeaseClient *client;
  InfFileList *outputs; /* NULL until downloaded */
  GAsyncResult *result; /* keeps the downloaded files in the store */
  guint n_host_restarts;
  guint n_checkpoint_retries;
  guint n_tries;
} Collector;

static void
collector_free (Collector *self)
{
  g_clear_object (&self->result);
  g_clear_pointer (&self->outputs, inf_file_list_unref);
  g_object_unref (self->client);
  g_object_unref (self->checkpoints);
  g_object_unref (self->hosts);
  g_free (self);
}

static void collect (gpointer user_data);

/* Reports that the download is blocked, and retries later. Takes ownership of @self and @text. */
static void
retry_later (Collector *self, char *text)
{
  InfJobEvent event = { .type = INF_JOB_EVENT_TRANSFER_PROGRESS,
                        .transfer.text = text,
                        .transfer.is_blocked = TRUE };

  inf_run_driver_handle (self->driver, &event);
  g_timeout_add_once (RETRY_MS, collect, self);
  g_free (text);
}

/* Returns whether to wait for disk space instead of failing. The outputs are already paid for,
 * and the host deletes its copy when the lease closes. */
static gboolean
should_wait_for_space (Collector *self, const GError *error)
{
  return inf_db_is_disk_full ()
         || (inf_lease_client_get_statement (self->client)
             && g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE)
             && self->driver->run->state == INF_JOB_COLLECTING
             && inf_run_driver_get_time_in_state_us (self->driver) < MAX_DISK_WAIT_US);
}

/* Returns whether the result is complete without this collector's host. The shared folder is on the
 * first host, but only a confirmed end shows that this host did not fail while the program ran. */
static gboolean
is_result_complete (Collector *self)
{
  const InfRun *run = self->driver->run;
  g_autoptr (GBytes) statement
      = run->job->spec->separate_folders
            ? NULL
            : inf_job_store_get_statement (self->driver->job_store, run, FALSE);
  g_autoptr (InfLeaseOutputs) outputs
      = statement ? inf_signed_decode (&inf_lease_outputs_type, statement, NULL) : NULL;

  return outputs && outputs->is_end_confirmed;
}

/* The host deletes a failed attempt's checkpoint when the lease closes, so one error must not end
 * the download. Returns: whether it will be repeated, which takes ownership of @self */
static gboolean
retry_checkpoint (Collector *self, const GError *error)
{
  const InfRun *run = self->driver->run;

  if (!inf_run_driver_is_at (self->driver, INF_JOB_COLLECTING)
      || !inf_job_spec_resumes (run->job->spec) || run->outcome != INF_JOB_OUTCOME_RETRY
      || g_error_matches (error, INF_ERROR, INF_ERROR_INVALID)
      || (inf_error_is_not_found (error) && !inf_lease_client_get_statement (self->client))
      || self->n_checkpoint_retries++ >= MAX_CHECKPOINT_RETRIES)
    return FALSE;
  /* A host that has restarted must list its files again. */
  g_clear_pointer (&self->outputs, inf_file_list_unref);
  retry_later (self,
               g_strdup_printf ("cannot download the checkpoint from %s, retrying: %s",
                                inf_lease_client_get_host_name (self->client), error->message));
  return TRUE;
}

/* Handles a failed download, and takes ownership of @self. A timeout counts as an unreachable host,
 * even if the connection has not failed yet. */
static void
collect_failed (Collector *self, const GError *error)
{
  InfError code = inf_job_event_code_for (error);
  InfJobEvent event = {
    .type = inf_lease_client_get_statement (self->client) ? INF_JOB_EVENT_COLLECT_FAILED
                                                          : INF_JOB_EVENT_LISTING_FAILED,
    .host = inf_lease_client_get_host_id (self->client),
    .failure.code = code == INF_ERROR_TIMED_OUT ? INF_ERROR_UNREACHABLE : code,
    .failure.message = error->message,
  };
  gboolean is_away = event.failure.code == INF_ERROR_UNREACHABLE
                     && inf_run_waits_for_outputs (self->driver->run);
  const InfJobHost *first
      = self->driver->run->hosts->len > 0 ? self->driver->run->hosts->pdata[0] : NULL;
  gboolean is_deleted
      = code == INF_ERROR_NOT_FOUND && first && !inf_peer_id_equal (&first->peer_id, event.host);

  /* The outputs cannot be used, so the job must run again; see inf_rebase_outputs(). */
  if (code == INF_ERROR_EXPIRED)
    event.type = INF_JOB_EVENT_LISTING_FAILED;
  if ((is_away || is_deleted) && is_result_complete (self))
    {
      inf_run_driver_reply (self->driver, INF_JOB_EVENT_COLLECTED, event.host, NULL);
      collector_free (self);
      return;
    }
  /* Only the first host's list shows whether the deleted files are needed. */
  if (is_deleted && first->contact == INF_JOB_CONTACT_OK && !first->in_state.has_replied)
    {
      g_timeout_add_once (RETRY_MS, collect, self);
      return;
    }
  self->n_tries
      = inf_gossip_count_others (self->driver->context->gossip) > 0 ? self->n_tries + 1 : 0;
  if (is_away
      && (self->n_tries < MIN_TRIES
          || inf_run_driver_get_time_in_state_us (self->driver) < INF_JOB_RESULT_TIMEOUT_US))
    {
      inf_run_driver_reply (self->driver, INF_JOB_EVENT_HOST_SILENT, event.host, NULL);
      g_timeout_add_once (RETRY_MS, collect, self);
      return;
    }
  if (should_wait_for_space (self, error))
    {
      retry_later (self,
                   g_strdup_printf ("this node's disk is too full to download from %s: %s",
                                    inf_lease_client_get_host_name (self->client), error->message));
      return;
    }
  if (retry_checkpoint (self, error))
    return;
  inf_run_driver_handle (self->driver, &event);
  collector_free (self);
}

/* The host caches the outputs, which may be the inputs of a later job. */
static void
note_cached_outputs (Collector *self, const InfPeerId *host)
{
  g_autoptr (InfFileSample) sample = inf_file_sample_new ();

  inf_file_sample_add_tree (sample, self->outputs->files);
  inf_sent_files_note_data (inf_job_store_get_sent_files (self->driver->job_store), host, sample,
                            g_get_real_time ());
}

/* Records the outputs, after which the host may delete them. If the local disk is full, retries
 * instead of blaming the host. Takes ownership of @self. */
static void
record_outputs (Collector *self)
{
  const InfPeerId *id = inf_lease_client_get_host_id (self->client);
  g_autoptr (GError) error = NULL;
  gboolean is_added = inf_result_writer_add_outputs (
      self->driver->result_writer, self->driver->run, inf_run_get_host (self->driver->run, id),
      self->outputs, inf_lease_client_get_statement (self->client), &error);

  if (g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
    {
      retry_later (self, g_strdup_printf ("this node's disk is full: %s", error->message));
      return;
    }
  if (is_added)
    note_cached_outputs (self, id);
  inf_run_driver_reply (
      self->driver, is_added ? INF_JOB_EVENT_COLLECTED : INF_JOB_EVENT_COLLECT_FAILED, id, error);
  collector_free (self);
}

static void
on_checkpoint_collected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  if (inf_job_checkpoints_collect_finish (result, &error) || !retry_checkpoint (user_data, error))
    collect (user_data);
}

static void
on_collected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Collector *self = user_data;
  g_autoptr (GError) error = NULL;

  self->outputs = inf_lease_client_collect_finish (self->client, result, &error);
  /* A host that has restarted serves its files only after it has listed them again. */
  if (inf_error_is_not_found (error) && self->n_host_restarts++ < MAX_HOST_RESTARTS)
    {
      collect (self);
      return;
    }
  if (!self->outputs)
    {
      collect_failed (self, error);
      return;
    }
  g_set_object (&self->result, result);
  inf_job_checkpoints_collect_async (self->checkpoints, self->client, on_checkpoint_collected,
                                     self);
}

/* Sends %INF_JOB_EVENT_HOST_LOST to the job if the host itself ended the program, for example
 * because the program exceeded its memory limit. */
static void
report_host_stop (Collector *self)
{
  const InfHostFault *fault = inf_lease_client_get_fault (self->client);
  InfJobEvent event = {
    .type = INF_JOB_EVENT_HOST_LOST,
    .host = inf_lease_client_get_host_id (self->client),
    .loss = { INF_JOB_LOSS_STOPPED, .cause = fault->cause, .is_over_limit = fault->is_over_limit,
              .is_reclaimed = fault->is_reclaimed },
  };

  if (fault->cause)
    inf_run_driver_handle (self->driver, &event);
}

/* Returns: (transfer full) (element-type InfLeaseClient): the hosts that can still list outputs */
static GPtrArray *
list_clients (Collector *self)
{
  GPtrArray *hosts = self->driver->run->hosts;
  GPtrArray *clients = g_ptr_array_new_with_free_func (g_object_unref);

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_lease_clients_get_client (self->hosts, host);

      if (client && host->contact == INF_JOB_CONTACT_OK)
        g_ptr_array_add (clients, g_object_ref (client));
    }
  return clients;
}

static void
on_lookups_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Collector *self = user_data;
  g_autoptr (GPtrArray) clients = NULL;

  if (!inf_run_driver_is_at (self->driver, INF_JOB_COLLECTING))
    {
      collector_free (self);
      return;
    }
  clients = list_clients (self);
  inf_lease_client_collect_async (self->client, self->driver->run, clients,
                                  self->driver->cancellable, on_collected, self);
}

static void
on_kept_checkpoint_received (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Collector *self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_job_checkpoints_collect_finish (result, &error) && retry_checkpoint (self, error))
    return;
  inf_lookup_reader_run_async (self->driver, self->client, self->driver->cancellable,
                               on_lookups_read, self);
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Collector *self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_lease_client_call_finish (self->client, result, &error))
    {
      collect_failed (self, error);
      return;
    }
  inf_job_driver_notify_slots (self->driver->job_driver);
  report_host_stop (self);
  inf_job_checkpoints_collect_kept_async (self->checkpoints, on_kept_checkpoint_received, self);
}

/* Takes the next step, unless the job has moved on. Takes ownership of the collector. */
static void
collect (gpointer user_data)
{
  Collector *self = user_data;

  if (!inf_run_driver_is_at (self->driver, INF_JOB_COLLECTING))
    collector_free (self);
  else if (self->outputs)
    record_outputs (self);
  else /* After an outage, TCP can take as long again to resume. */
    inf_lease_client_stop_async (
        self->client, "the program has ended",
        MIN (inf_lease_client_get_outage_us (self->client), G_TIME_SPAN_MINUTE), on_stopped, self);
}

/* Performs %INF_JOB_ACTION_COLLECT for @host. */
void
inf_job_collector_start (InfLeaseClients *hosts, InfJobCheckpoints *checkpoints,
                         const InfJobHost *host)
{
  InfRunDriver *driver = hosts->driver;
  InfLeaseClient *client = inf_lease_clients_need_client (hosts, host);

  /* The outputs may have been collected before this node restarted. */
  if (inf_result_writer_has_outputs (driver->result_writer, driver->run, host))
    inf_run_driver_reply_later (driver, INF_JOB_EVENT_COLLECTED, &host->peer_id, NULL);
  else if (!client || !inf_lease_client_get_lease (client))
    inf_run_driver_reply_later (driver, INF_JOB_EVENT_COLLECT_FAILED, &host->peer_id,
                                g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND,
                                             "the lease was lost when this node restarted"));
  else
    {
      Collector *self = g_new (Collector, 1);

      *self = (Collector){ driver, g_object_ref (hosts), g_object_ref (checkpoints),
                           g_object_ref (client) };
      collect (self);
    }
}
