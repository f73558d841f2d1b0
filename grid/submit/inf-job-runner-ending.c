#include "grid/submit/inf-job-runner-private.h"

#include "common/inf-db.h"
#include "common/inf-error.h"

#include <string.h>

/* The job runner's actions after the program has ended: download the outputs, make the final
 * payments and save the result. */

/* The retry interval while the local disk is full. */
#define WRITE_RETRY_S 2
#define MAX_DISK_WAIT_US G_TIME_SPAN_HOUR

static void on_stopped_to_collect (GObject *source, GAsyncResult *result, gpointer user_data);

static void
retry_collect (gpointer user_data)
{
  InfJobCall *call = user_data;
  InfJobRunner *self = call->runner;

  if (!self->is_suspended && call->round == self->job->round
      && self->job->state == INF_JOB_COLLECTING)
    inf_lease_client_stop_async (inf_job_runner_get_client (self, &call->host),
                                 "the program has ended", on_stopped_to_collect, call);
  else
    inf_job_call_free (call);
}

/* Returns whether to wait for disk space instead of failing. The outputs are already paid for,
 * and the host deletes its copy when the lease closes. */
static gboolean
should_wait_for_space (InfJobRunner *self, InfLeaseClient *client, const GError *error)
{
  return inf_db_is_disk_full ()
         || (inf_lease_client_get_statement (client)
             && g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE)
             && self->job->state == INF_JOB_COLLECTING
             && inf_job_runner_get_time_in_state_us (self) < MAX_DISK_WAIT_US);
}

/* Handles a failed download of a host's output files. A timeout counts as an unreachable host,
 * even if the connection has not failed yet. */
static void
collect_failed (InfJobCall *call, InfLeaseClient *client, GError *error)
{
  if (should_wait_for_space (call->runner, client, error))
    {
      g_autofree char *text
          = g_strdup_printf ("this node's disk is too full to download from %s: %s",
                             inf_lease_client_get_host_name (client), error->message);
      InfJobEvent progress = {
        .type = INF_JOB_EVENT_TRANSFER_PROGRESS, .round = call->round, .text = text, .flag = TRUE
      };

      inf_job_runner_handle (call->runner, &progress);
      g_timeout_add_once (WRITE_RETRY_S * 1000, retry_collect,
                          inf_job_call_new (call->runner, call->round, &call->host));
      return;
    }
  if (g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT))
    error->code = INF_ERROR_UNREACHABLE;
  InfJobEvent event = {
    .type = INF_JOB_EVENT_COLLECT_FAILED,
    .round = call->round,
    .host = &call->host,
    .code = inf_job_event_code_for (error),
    .text = error->message,
    /* Blame the host only if its file list never arrived. */
    .flag = !inf_lease_client_get_statement (client),
  };
  inf_job_runner_handle (call->runner, &event);
}

/* Output files that were downloaded from a host but are not recorded yet. */
typedef struct
{
  InfJobCall *call;
  InfLeaseClient *client;
  InfFileList *outputs;
  GAsyncResult *result; /* keeps the downloaded files in the store */
} Collected;

static void
collected_free (gpointer data)
{
  Collected *collected = data;

  inf_job_call_free (collected->call);
  g_object_unref (collected->client);
  inf_file_list_unref (collected->outputs);
  g_object_unref (collected->result);
  g_free (collected);
}

/* Records the outputs, after which the host may delete them. If the local disk is full, retries
 * instead of blaming the host. */
static gboolean
record_outputs (gpointer user_data)
{
  Collected *collected = user_data;
  InfJobRunner *self = collected->call->runner;
  InfJobHost *host = inf_job_get_host (self->job, &collected->call->host);
  g_autoptr (GError) error = NULL;

  if (!host || collected->call->round != self->job->round || self->job->state != INF_JOB_COLLECTING)
    return G_SOURCE_REMOVE;
  if (self->result_store.add_outputs (self->job, host, collected->outputs,
                                      inf_lease_client_get_statement (collected->client),
                                      self->result_store.user_data, &error))
    {
      inf_job_runner_complete (collected->call, INF_JOB_EVENT_COLLECTED, NULL);
      return G_SOURCE_REMOVE;
    }
  if (!g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
    {
      inf_job_runner_complete (collected->call, INF_JOB_EVENT_COLLECT_FAILED, error);
      return G_SOURCE_REMOVE;
    }
  g_autofree char *text = g_strdup_printf ("this node's disk is full: %s", error->message);
  InfJobEvent event = { .type = INF_JOB_EVENT_TRANSFER_PROGRESS, .text = text, .flag = TRUE };
  inf_job_runner_handle (self, &event);
  return G_SOURCE_CONTINUE;
}

static void
on_collected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobCall *call = user_data;
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  g_autoptr (GError) error = NULL;
  InfFileList *outputs = inf_lease_client_collect_finish (client, result, &error);

  if (!outputs)
    {
      collect_failed (call, client, error);
      inf_job_call_free (call);
      return;
    }
  Collected *collected = g_new0 (Collected, 1);
  collected->call = call;
  collected->client = g_object_ref (client);
  collected->outputs = outputs;
  collected->result = g_object_ref (result);
  if (record_outputs (collected) == G_SOURCE_CONTINUE)
    g_timeout_add_seconds_full (G_PRIORITY_DEFAULT, WRITE_RETRY_S, record_outputs, collected,
                                collected_free);
  else
    collected_free (collected);
}

/* Sends %INF_JOB_EVENT_HOST_STOPPED to the job if the host itself ended the program, for example
 * because the program exceeded its memory limit. */
static void
report_host_stop (InfJobCall *call, InfLeaseClient *client)
{
  InfJobEvent event = {
    .type = INF_JOB_EVENT_HOST_STOPPED,
    .host = &call->host,
    .code = INF_ERROR_REFUSED,
    .text = inf_lease_client_get_end_reason (client),
  };

  if (event.text && call->round == call->runner->job->round)
    inf_job_runner_handle (call->runner, &event);
}

/* Returns: (transfer full) (element-type InfLeaseClient): the hosts that can still list outputs */
static GPtrArray *
list_clients (InfJobRunner *self)
{
  GPtrArray *hosts = self->job->hosts;
  GPtrArray *clients = g_ptr_array_new_with_free_func (g_object_unref);

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_job_runner_get_client (self, &host->peer_id);

      if (client && !host->is_lost)
        g_ptr_array_add (clients, g_object_ref (client));
    }
  return clients;
}

static void
on_stopped_to_collect (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobCall *call = user_data;
  InfJobRunner *self = call->runner;
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  g_autoptr (GError) error = NULL;

  if (inf_lease_client_stop_finish (client, result, &error))
    {
      g_signal_emit_by_name (self, "slots-changed");
      report_host_stop (call, client);
      g_autoptr (GPtrArray) clients = list_clients (self);
      inf_lease_client_collect_async (client, self->job->spec, clients, self->cancellable,
                                      on_collected, call);
      return;
    }
  collect_failed (call, client, error);
  inf_job_call_free (call);
}

/* Stops the job on each host before collecting, so that no process is still writing output
 * files. */
void
inf_job_runner_collect (InfJobRunner *runner, const InfJobAction *action)
{
  for (guint i = 0; i < action->hosts->len; i++)
    {
      const InfJobHost *host = action->hosts->pdata[i];
      InfLeaseClient *client = inf_job_runner_need_client (runner, host);
      /* The outputs may have been collected before this node restarted. */
      if (runner->result_store.has_outputs (runner->job, host, runner->result_store.user_data))
        inf_job_call_complete_later (inf_job_call_new_for_action (runner, action, host),
                                     INF_JOB_EVENT_COLLECTED, NULL);
      else if (client && inf_lease_client_get_lease (client))
        inf_lease_client_stop_async (client, "the program has ended", on_stopped_to_collect,
                                     inf_job_call_new_for_action (runner, action, host));
      else
        inf_job_call_complete_later (inf_job_call_new_for_action (runner, action, host),
                                     INF_JOB_EVENT_COLLECT_FAILED,
                                     g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND,
                                                  "the lease was lost when this node restarted"));
    }
}

static void
on_closed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobCall *call = user_data;
  g_autoptr (GError) error = NULL;
  InfJobEvent event = { .type = INF_JOB_EVENT_SETTLED, .round = call->round, .host = &call->host };

  if (inf_lease_client_close_finish (INF_LEASE_CLIENT (source), result, &event.ucredits, &error))
    inf_job_runner_handle (call->runner, &event);
  else
    inf_job_runner_complete (call, INF_JOB_EVENT_SETTLE_FAILED, error);
  inf_job_call_free (call);
}

static gboolean
has_lease_id (const InfJobHost *host)
{
  static const guint8 none[INF_LEASE_ID_SIZE_BYTES];

  return memcmp (host->lease_id, none, sizeof none) != 0;
}

/* Returns the lease client for @host, but only if the client holds the lease that @host names.
 * The same node may also have granted an earlier lease too late, and closing that lease must not
 * close the current one. */
static InfLeaseClient *
find_holder (InfJobRunner *self, const InfJobHost *host)
{
  InfLeaseClient *client = inf_job_runner_need_client (self, host);
  InfLease *lease = client ? inf_lease_client_get_lease (client) : NULL;

  if (!lease)
    return NULL;
  return !has_lease_id (host)
                 || memcmp (inf_lease_get_terms (lease)->lease_id, host->lease_id,
                            sizeof host->lease_id)
                        == 0
             ? client
             : NULL;
}

static void
close_one (InfJobRunner *self, const InfJobAction *action, const InfJobHost *host)
{
  InfLeaseClient *client = find_holder (self, host);

  if (client)
    {
      inf_lease_client_close_async (client, on_closed,
                                    inf_job_call_new_for_action (self, action, host));
      return;
    }
  if (has_lease_id (host))
    inf_lease_client_release (self->context, &host->peer_id, host->lease_id);
  else
    inf_lease_client_release_unknown (self->context, &host->peer_id, self->job->id);
  inf_job_call_complete_later (inf_job_call_new_for_action (self, action, host),
                               INF_JOB_EVENT_SETTLED, NULL);
}

void
inf_job_runner_settle (InfJobRunner *runner, const InfJobAction *action)
{
  for (guint i = 0; i < action->hosts->len; i++)
    close_one (runner, action, action->hosts->pdata[i]);
}

void
inf_job_runner_release (InfJobRunner *runner, const InfJobAction *action)
{
  inf_job_runner_settle (runner, action);
}

void
inf_job_runner_abandon (InfJobRunner *runner, const InfJobAction *action)
{
  g_autoptr (GError) store_error = NULL;

  for (guint i = 0; i < action->hosts->len; i++)
    {
      const InfJobHost *host = action->hosts->pdata[i];
      InfLeaseClient *client = find_holder (runner, host);
      g_autoptr (GError) error = NULL;
      guint64 paid;

      if (!client)
        continue;
      if (inf_lease_client_close_locally (client, &paid, &error))
        inf_job_set_paid (runner->job, action->round, &host->peer_id, paid);
      else
        g_warning ("cannot close the lease with %s locally: %s", host->name, error->message);
    }
  if (!inf_job_store_put (runner->context->job_store, runner->job, &store_error))
    g_warning ("cannot write job %s to the job store: %s", runner->job->name, store_error->message);
}

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobCall *call = user_data;
  g_autoptr (GError) error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    inf_job_runner_complete (call, INF_JOB_EVENT_SAVED, NULL);
  else
    {
      g_message ("%s", error->message);
      inf_job_runner_complete (call, INF_JOB_EVENT_SAVE_FAILED, error);
    }
  inf_job_call_free (call);
}

void
inf_job_runner_save (InfJobRunner *runner, const InfJobAction *action)
{
  GTask *task = g_task_new (runner, NULL, on_saved, inf_job_call_new (runner, action->round, NULL));

  runner->result_store.save (runner->job, task, runner->result_store.user_data);
}
