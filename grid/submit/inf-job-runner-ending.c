#include "grid/submit/inf-job-runner-private.h"

#include "common/inf-db.h"
#include "common/inf-error.h"

#include <string.h>

/* What a job's driver does with its hosts once the program has ended: collect, settle; and then on
 * its own, keep. */

/* Until this machine's disk has room again */
#define WRITE_RETRY_S 2
#define MAX_ROOM_WAIT_US G_TIME_SPAN_HOUR

static void on_stopped_to_collect (GObject *source, GAsyncResult *result, gpointer user_data);

static void
collect_again (gpointer user_data)
{
  InfJobAnswer *answer = user_data;
  InfJobRunner *self = answer->runner;

  if (!self->is_at_rest && answer->round == inf_job_get_round (self->job)
      && inf_job_get_state (self->job) == INF_JOB_COLLECTING)
    inf_lease_client_stop_async (inf_job_runner_get_client (self, &answer->host),
                                 "the program has ended", on_stopped_to_collect, answer);
  else
    inf_job_answer_free (answer);
}

/* Outputs are paid for, and the host's copy goes with the lease. */
static gboolean
waits_for_room (InfJobRunner *self, InfLeaseClient *client, const GError *error)
{
  return inf_db_is_disk_full ()
         || (inf_lease_client_get_statement (client)
             && g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE)
             && inf_job_get_state (self->job) == INF_JOB_COLLECTING
             && inf_job_runner_get_time_in_state_us (self) < MAX_ROOM_WAIT_US);
}

/* A host that says nothing at all is gone, whether its link has noticed that or not. */
static void
collect_failed (InfJobAnswer *answer, InfLeaseClient *client, GError *error)
{
  if (waits_for_room (answer->runner, client, error))
    {
      g_autofree char *text
          = g_strdup_printf ("waiting for this machine's disk: %s: %s",
                             inf_lease_client_get_host_name (client), error->message);
      InfJobEvent moved
          = { .type = INF_JOB_EVENT_MOVED, .round = answer->round, .text = text, .flag = TRUE };

      inf_job_runner_handle (answer->runner, &moved);
      g_timeout_add_once (WRITE_RETRY_S * 1000, collect_again,
                          inf_job_answer_new (answer->runner, answer->round, &answer->host));
      return;
    }
  if (g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT))
    error->code = INF_ERROR_UNREACHABLE;
  InfJobEvent event = {
    .type = INF_JOB_EVENT_COLLECT_FAILED,
    .round = answer->round,
    .host = &answer->host,
    .code = inf_job_event_code_for (error),
    .text = error->message,
    /* once there is a list, what goes wrong may be this machine's disk */
    .flag = !inf_lease_client_get_statement (client),
  };
  inf_job_runner_handle (answer->runner, &event);
}

/* What a host brought home and is still to be written down */
typedef struct
{
  InfJobAnswer *answer;
  InfLeaseClient *client;
  InfFileList *outputs;
  GAsyncResult *result; /* keeps them in the store */
} Collected;

static void
collected_free (gpointer data)
{
  Collected *collected = data;

  inf_job_answer_free (collected->answer);
  g_object_unref (collected->client);
  inf_file_list_unref (collected->outputs);
  g_object_unref (collected->result);
  g_free (collected);
}

/* The host may forget its outputs once they are written down here: a full disk of this machine is
 * waited for, and is nothing to blame a host for. */
static gboolean
write_down (gpointer user_data)
{
  Collected *collected = user_data;
  InfJobRunner *self = collected->answer->runner;
  InfJobHost *host = inf_job_get_host (self->job, &collected->answer->host);
  g_autoptr (GError) error = NULL;

  if (!host || collected->answer->round != inf_job_get_round (self->job)
      || inf_job_get_state (self->job) != INF_JOB_COLLECTING)
    return G_SOURCE_REMOVE;
  if (self->keeper.take (self->job, host, collected->outputs,
                         inf_lease_client_get_statement (collected->client), self->keeper.user_data,
                         &error))
    {
      inf_job_runner_answer (collected->answer, INF_JOB_EVENT_COLLECTED, NULL);
      return G_SOURCE_REMOVE;
    }
  if (!g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
    {
      inf_job_runner_answer (collected->answer, INF_JOB_EVENT_COLLECT_FAILED, error);
      return G_SOURCE_REMOVE;
    }
  g_autofree char *text = g_strdup_printf ("waiting for this machine's disk: %s", error->message);
  InfJobEvent event = { .type = INF_JOB_EVENT_MOVED, .text = text, .flag = TRUE };
  inf_job_runner_handle (self, &event);
  return G_SOURCE_CONTINUE;
}

static void
on_collected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobAnswer *answer = user_data;
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  g_autoptr (GError) error = NULL;
  InfFileList *outputs = inf_lease_client_collect_finish (client, result, &error);

  if (!outputs)
    {
      collect_failed (answer, client, error);
      inf_job_answer_free (answer);
      return;
    }
  Collected *collected = g_new0 (Collected, 1);
  collected->answer = answer;
  collected->client = g_object_ref (client);
  collected->outputs = outputs;
  collected->result = g_object_ref (result);
  if (write_down (collected) == G_SOURCE_CONTINUE)
    g_timeout_add_seconds_full (G_PRIORITY_DEFAULT, WRITE_RETRY_S, write_down, collected,
                                collected_free);
  else
    collected_free (collected);
}

/* The program may have ended because the host ended its part: over its memory, say. */
static void
tell_own_end (InfJobAnswer *answer, InfLeaseClient *client)
{
  InfJobEvent event = {
    .type = INF_JOB_EVENT_HOST_STOPPED,
    .host = &answer->host,
    .code = INF_ERROR_REFUSED,
    .text = inf_lease_client_get_end_reason (client),
  };

  if (event.text && answer->round == inf_job_get_round (answer->runner->job))
    inf_job_runner_handle (answer->runner, &event);
}

/* Returns: (transfer full) (element-type InfLeaseClient): the hosts that can still list outputs */
static GPtrArray *
list_clients (InfJobRunner *self)
{
  GPtrArray *hosts = inf_job_get_hosts (self->job);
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
  InfJobAnswer *answer = user_data;
  InfJobRunner *self = answer->runner;
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  g_autoptr (GError) error = NULL;

  if (inf_lease_client_stop_finish (client, result, &error))
    {
      g_signal_emit_by_name (self, "slots-changed");
      tell_own_end (answer, client);
      g_autoptr (GPtrArray) clients = list_clients (self);
      inf_lease_client_collect_async (client, inf_job_get_spec (self->job), clients,
                                      self->cancellable, on_collected, answer);
      return;
    }
  collect_failed (answer, client, error);
  inf_job_answer_free (answer);
}

/* Outputs are complete only when nothing writes any more: each host's part is stopped first. */
void
inf_job_runner_collect (InfJobRunner *runner, const InfJobAction *action)
{
  for (guint i = 0; i < action->hosts->len; i++)
    {
      const InfJobHost *host = action->hosts->pdata[i];
      InfLeaseClient *client = inf_job_runner_need_client (runner, host);
      /* before this node was restarted */
      if (runner->keeper.has (runner->job, host, runner->keeper.user_data))
        inf_job_answer_later (inf_job_answer_for (runner, action, host), INF_JOB_EVENT_COLLECTED,
                              NULL);
      else if (client && inf_lease_client_get_lease (client))
        inf_lease_client_stop_async (client, "the program has ended", on_stopped_to_collect,
                                     inf_job_answer_for (runner, action, host));
      else
        inf_job_answer_later (inf_job_answer_for (runner, action, host),
                              INF_JOB_EVENT_COLLECT_FAILED,
                              g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND,
                                           "its lease was lost when this node was restarted"));
    }
}

static void
on_closed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobAnswer *answer = user_data;
  g_autoptr (GError) error = NULL;
  InfJobEvent event
      = { .type = INF_JOB_EVENT_SETTLED, .round = answer->round, .host = &answer->host };

  if (inf_lease_client_close_finish (INF_LEASE_CLIENT (source), result, &event.ucredits, &error))
    inf_job_runner_handle (answer->runner, &event);
  else
    inf_job_runner_answer (answer, INF_JOB_EVENT_SETTLE_FAILED, error);
  inf_job_answer_free (answer);
}

static gboolean
has_lease_id (const InfJobHost *host)
{
  static const guint8 none[INF_LEASE_ID_SIZE_BYTES];

  return memcmp (host->lease_id, none, sizeof none) != 0;
}

/* The client that holds just this lease. The host may have given one more in an earlier round, too
 * late for anybody to want it: closing that must not take the present one with it. */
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
      inf_lease_client_close_async (client, on_closed, inf_job_answer_for (self, action, host));
      return;
    }
  if (has_lease_id (host))
    inf_lease_client_release (self->context, &host->peer_id, host->lease_id);
  else
    inf_lease_client_release_unknown (self->context, &host->peer_id, inf_job_get_id (self->job));
  inf_job_answer_later (inf_job_answer_for (self, action, host), INF_JOB_EVENT_SETTLED, NULL);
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
      if (inf_lease_client_close_alone (client, &paid, &error))
        inf_job_set_paid (runner->job, action->round, &host->peer_id, paid);
      else
        g_warning ("%s: the lease can't be closed here: %s", host->name, error->message);
    }
  if (!inf_job_store_put (runner->context->job_store, runner->job, &store_error))
    g_warning ("job %s can't be written to its store: %s", inf_job_get_name (runner->job),
               store_error->message);
}

static void
on_kept (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobAnswer *answer = user_data;
  g_autoptr (GError) error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    inf_job_runner_answer (answer, INF_JOB_EVENT_KEPT, NULL);
  else
    {
      g_message ("%s", error->message);
      inf_job_runner_answer (answer, INF_JOB_EVENT_KEEP_FAILED, error);
    }
  inf_job_answer_free (answer);
}

void
inf_job_runner_keep (InfJobRunner *runner, const InfJobAction *action)
{
  GTask *task
      = g_task_new (runner, NULL, on_kept, inf_job_answer_new (runner, action->round, NULL));

  runner->keeper.keep (runner->job, task, runner->keeper.user_data);
}
