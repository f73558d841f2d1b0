#include "grid/submit/inf-job-runner-private.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "grid/submit/plan/inf-job-planner.h"
#include "grid/submit/inf-job-stager.h"
#include "grid/submit/inf-job-needs.h"

#include <string.h>

/* The job runner's actions until the program ends: choose hosts, lease them, send the inputs,
 * check connectivity and pay. */

/* How often to retry sending the inputs and reserving credits while the local disk is full.
 * Retries of the inputs stop after MAX_DISK_WAIT_US, which is before the hosts would end their
 * idle leases. */
#define STAGE_RETRY_MS 2000
#define ESCROW_RETRY_MS 1000
#define MAX_DISK_WAIT_US (45 * G_TIME_SPAN_SECOND)

/* Returns: (transfer full): the context for the reply of @host to @action */
InfJobCall *
inf_job_call_new_for_action (InfJobRunner *self, const InfJobAction *action, const InfJobHost *host)
{
  return inf_job_call_new (self, action->round, &host->peer_id);
}

/* The result of an action that is known immediately. It is still reported from the main loop, so
 * that the state machine is not re-entered while its actions are being performed. */
typedef struct
{
  InfJobCall *call;
  InfJobEventType type;
  GError *error;
} Later;

static gboolean
complete_call (gpointer user_data)
{
  Later *later = user_data;

  inf_job_runner_complete (later->call, later->type, later->error);
  return G_SOURCE_REMOVE;
}

static void
later_free (gpointer data)
{
  Later *later = data;

  inf_job_call_free (later->call);
  g_clear_error (&later->error);
  g_free (later);
}

/* @error: (nullable) (transfer full): the failure to report, or %NULL on success
 *
 * Reports the result of @call from the main loop, as an event of @type. */
void
inf_job_call_complete_later (InfJobCall *call, InfJobEventType type, GError *error)
{
  Later *later = g_new0 (Later, 1);

  later->call = call;
  later->type = type;
  later->error = error;
  g_idle_add_full (G_PRIORITY_DEFAULT, complete_call, later, later_free);
}

static const InfPlanHost *
planned_host (InfJobRunner *self, const InfPeerId *id)
{
  for (guint i = 0; self->plan && i < self->plan->hosts->len; i++)
    {
      const InfPlanHost *host = self->plan->hosts->pdata[i];
      if (inf_peer_id_equal (&host->id, id))
        return host;
    }
  return NULL;
}

/**
 * inf_job_runner_wants_hosts:
 *
 * Returns: whether the job is waiting for inf_job_runner_follow_plan()
 */
gboolean
inf_job_runner_wants_hosts (InfJobRunner *runner)
{
  return runner->job->state <= INF_JOB_PLANNING && runner->restart_timer == 0
         && !runner->is_suspended;
}

/**
 * inf_job_runner_holds_slots:
 *
 * Returns: whether the job holds or has requested slots on @host. The slots are already free while
 *   the outputs are downloading
 */
gboolean
inf_job_runner_holds_slots (InfJobRunner *runner, const InfJobHost *host)
{
  InfLeaseClient *client = inf_job_runner_get_client (runner, &host->peer_id);

  return host->lease != INF_JOB_LEASE_NONE && host->lease != INF_JOB_LEASE_CLOSED
         && !(client && inf_lease_client_is_stopped (client));
}

static InfJobHost *
make_job_host (InfJobRunner *self, const InfPlanHost *planned)
{
  InfJobHost *host
      = inf_job_host_new (&planned->id, planned->name, planned->slots, planned->price_ucredits);
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, &planned->id);
  g_autoptr (GSocketConnectable) address
      = info && info->addresses[0] ? g_network_address_parse (info->addresses[0], 0, NULL) : NULL;

  if (info)
    host->cores = info->cores;
  if (address)
    host->address = g_strdup (g_network_address_get_hostname (G_NETWORK_ADDRESS (address)));
  return host;
}

/**
 * inf_job_runner_follow_plan:
 * @runner: inf_job_runner_wants_hosts() must be true
 *
 * Leases the hosts of @plan, or reports why the plan is impossible.
 */
void
inf_job_runner_follow_plan (InfJobRunner *runner, InfPlan *plan)
{
  gboolean is_queued = runner->job->state == INF_JOB_QUEUED;

  if (!inf_plan_is_possible (plan))
    {
      InfJobEvent event = {
        .type = is_queued ? INF_JOB_EVENT_HOSTS_MISSING : INF_JOB_EVENT_PLAN_IMPOSSIBLE,
        .round = runner->job->round,
        .code = plan->code,
        .text = plan->reason,
        .cause = plan->cause,
        .flag = TRUE,
      };

      if (!is_queued || g_strcmp0 (plan->reason, runner->job->reason) != 0)
        inf_job_runner_handle (runner, &event);
      return;
    }
  if (is_queued)
    inf_job_runner_handle (runner, &(InfJobEvent){ .type = INF_JOB_EVENT_HOSTS_FOUND });

  g_autoptr (GPtrArray) hosts = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_host_unref);
  InfJobEvent event = {
    .type = INF_JOB_EVENT_PLANNED,
    .round = runner->job->round,
    .hosts = hosts,
    .ucredits = plan->worst_case_ucredits,
  };
  for (guint i = 0; i < plan->hosts->len; i++)
    g_ptr_array_add (hosts, make_job_host (runner, plan->hosts->pdata[i]));
  inf_plan_unref (runner->plan);
  runner->plan = inf_plan_ref (plan);
  inf_job_runner_handle (runner, &event);
}

static void
on_ended (InfLeaseClient *client, int code, const char *reason, gpointer user_data)
{
  InfJobRunner *self = user_data;
  InfJobEvent event = {
    .type = INF_JOB_EVENT_LINK_LOST,
    .host = inf_endpoint_get_peer_id (inf_lease_client_get_endpoint (client)),
    .code = code,
    .text = reason,
  };

  /* Ignore a payment (voucher) that the host refuses after the program has ended. A full local
   * disk can delay the action that stops payments, so this is not an error. */
  if (code == INF_ERROR_REFUSED && self->job->state > INF_JOB_RUNNING)
    return;
  if (code == INF_ERROR_NO_CREDITS)
    event.type = INF_JOB_EVENT_OUT_OF_CREDITS;
  else if (code == INF_ERROR_FAILED)
    event.type = INF_JOB_EVENT_NODE_FAILED;
  else if (code != INF_ERROR_UNREACHABLE)
    event.type = INF_JOB_EVENT_HOST_STOPPED;
  inf_job_runner_handle (self, &event);
}

static void
on_spent (InfLeaseClient *client, guint64 ucredits, gpointer user_data)
{
  InfJobRunner *self = user_data;
  InfJobEvent event = {
    .type = INF_JOB_EVENT_SPENT,
    .host = inf_endpoint_get_peer_id (inf_lease_client_get_endpoint (client)),
    .ucredits = ucredits,
  };

  inf_job_runner_handle (self, &event);
  inf_job_runner_check_outages (self);
}

static void
on_approval_needed (InfLeaseClient *client, gpointer user_data)
{
  InfJobEvent event = {
    .type = INF_JOB_EVENT_APPROVAL_NEEDED,
    .host = inf_endpoint_get_peer_id (inf_lease_client_get_endpoint (client)),
  };

  inf_job_runner_handle (user_data, &event);
}

static void
on_usage (InfLeaseClient *client, const InfLeaseUsage *usage, gpointer user_data)
{
  InfJobRunner *self = user_data;
  InfJobEvent event = {
    .type = INF_JOB_EVENT_USAGE,
    .host = inf_endpoint_get_peer_id (inf_lease_client_get_endpoint (client)),
    .cpu_milli = usage->cpu_milli,
    .memory_bytes = usage->memory_bytes,
  };

  if (self->job->state == INF_JOB_RUNNING)
    inf_job_runner_handle (self, &event);
}

static void
on_credits_low (InfLeaseClient *client, gpointer user_data)
{
  inf_job_runner_handle (user_data, &(InfJobEvent){ .type = INF_JOB_EVENT_CREDITS_LOW });
}

static void
on_progress (InfLeaseClient *client, gpointer user_data)
{
  inf_job_runner_report_progress (user_data);
}

static void
add_client (InfJobRunner *self, InfLeaseClient *client)
{
  InfEndpoint *endpoint = inf_lease_client_get_endpoint (client);

  g_signal_connect_object (client, "ended", G_CALLBACK (on_ended), self, 0);
  g_signal_connect_object (client, "spent", G_CALLBACK (on_spent), self, 0);
  g_signal_connect_object (client, "approval-needed", G_CALLBACK (on_approval_needed), self, 0);
  g_signal_connect_object (client, "usage", G_CALLBACK (on_usage), self, 0);
  g_signal_connect_object (client, "credits-low", G_CALLBACK (on_credits_low), self, 0);
  g_signal_connect_object (client, "progress", G_CALLBACK (on_progress), self, 0);
  g_hash_table_replace (self->clients, inf_peer_id_copy (inf_endpoint_get_peer_id (endpoint)),
                        client);
}

/* Reserves the credits for a granted lease before the job continues, so that another job cannot
 * spend them. */
static gboolean
escrow (InfJobRunner *self, InfLeaseClient *client, GError **error)
{
  InfLease *lease = inf_lease_client_get_lease (client);
  const InfLeaseTerms *terms = inf_lease_get_terms (lease);
  const InfPeerId *host = inf_endpoint_get_peer_id (inf_lease_client_get_endpoint (client));
  const InfPlanHost *planned = planned_host (self, host);
  InfLedgerEscrow held = { .host = *host, .lease = inf_lease_get_bytes (lease) };

  if (!planned || planned->escrow_ucredits == 0)
    return TRUE;
  memcpy (held.lease_id, terms->lease_id, sizeof held.lease_id);
  memcpy (held.job_id, terms->job_id, sizeof held.job_id);
  held.name = self->job->name;
  held.amount_ucredits = planned->escrow_ucredits;
  return inf_ledger_escrow (self->context->ledger, &held, 1, g_get_real_time (), error);
}

/* A granted lease that has not been reported to the job yet. */
typedef struct
{
  InfJobCall *call;
  InfLeaseClient *client;
} Grant;

static void
grant_free (gpointer data)
{
  Grant *grant = data;

  inf_job_call_free (grant->call);
  g_object_unref (grant->client);
  g_free (grant);
}

/* Reserves the credits for a granted lease and reports the lease to the job. Returns
 * %G_SOURCE_CONTINUE if this must be retried because the disk is too full to write the ledger. */
static gboolean
accept_grant (gpointer user_data)
{
  Grant *grant = user_data;
  InfJobCall *call = grant->call;
  InfJobRunner *runner = call->runner;
  g_autoptr (GError) error = NULL;
  InfJobEvent event = { .type = INF_JOB_EVENT_LEASED, .round = call->round, .host = &call->host };

  if (call->round != runner->job->round || escrow (runner, grant->client, &error))
    {
      event.lease_id = inf_lease_get_terms (inf_lease_client_get_lease (grant->client))->lease_id;
      inf_job_runner_handle (runner, &event);
      return G_SOURCE_REMOVE;
    }
  if (g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE) && inf_db_is_disk_full ())
    {
      inf_job_runner_watch_disk (runner);
      return G_SOURCE_CONTINUE;
    }
  InfJobEvent failed = { .type = INF_JOB_EVENT_NODE_FAILED, .text = error->message };
  inf_lease_client_decline (grant->client);
  /* The host is not at fault if this node lacks the credits or cannot write its ledger. */
  if (g_error_matches (error, INF_ERROR, INF_ERROR_NO_CREDITS))
    inf_job_runner_handle (
        runner, &(InfJobEvent){ .type = INF_JOB_EVENT_OUT_OF_CREDITS,
                                .text = "not enough credits: another job has reserved them" });
  else if (g_error_matches (error, INF_ERROR, INF_ERROR_FAILED)
           || g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
    inf_job_runner_handle (runner, &failed);
  else
    inf_job_runner_complete (call, INF_JOB_EVENT_LEASE_REFUSED, error);
  return G_SOURCE_REMOVE;
}

/* Tries again to reserve the credits for a granted lease. If the job is no longer leasing, it
 * has already released the lease, and there is nothing to do. */
static gboolean
retry_grant (gpointer user_data)
{
  InfJobRunner *runner = ((Grant *)user_data)->call->runner;

  return !runner->is_suspended && runner->job->state == INF_JOB_LEASING && accept_grant (user_data);
}

static void
on_leased (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Grant *grant = g_new0 (Grant, 1);
  g_autoptr (GError) error = NULL;

  grant->call = user_data;
  grant->client = g_object_ref (INF_LEASE_CLIENT (source));
  if (!inf_lease_client_request_finish (grant->client, result, &error))
    inf_job_runner_complete (grant->call, INF_JOB_EVENT_LEASE_REFUSED, error);
  else if (accept_grant (grant) == G_SOURCE_CONTINUE)
    {
      g_timeout_add_full (G_PRIORITY_DEFAULT, ESCROW_RETRY_MS, retry_grant, grant, grant_free);
      return;
    }
  grant_free (grant);
}

static void
lease_one (InfJobRunner *self, guint round, const InfJobHost *host, char **libraries)
{
  InfPublicKey key;
  g_autoptr (InfEndpoint) endpoint = inf_job_planner_endpoint (self->context, &host->peer_id, &key);
  g_auto (InfLeaseRequest) request = { 0 };

  if (!endpoint)
    {
      inf_job_call_complete_later (
          inf_job_call_new (self, round, &host->peer_id), INF_JOB_EVENT_LEASE_REFUSED,
          g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND, "no longer in the grid"));
      return;
    }
  InfLeaseClient *client = inf_lease_client_new (self->context, endpoint, &key, host->name);
  add_client (self, client);
  inf_lease_request_init (&request);
  inf_job_planner_fill_request (self->context, self->job, host, &request);
  request.libraries = g_strdupv (libraries);
  inf_lease_client_request_async (client, &request, self->cancellable, on_leased,
                                  inf_job_call_new (self, round, &host->peer_id));
}

static void
on_needs_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobCall *call = user_data;
  InfJobRunner *self = call->runner;
  GPtrArray *hosts = self->job->hosts;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfSoftware) software = NULL;
  g_auto (GStrv) libraries
      = inf_job_needs_find_finish (result, &self->needs_mpi, &software, &error);

  if (call->round == self->job->round && self->job->state == INF_JOB_LEASING)
    {
      inf_software_unref (self->software);
      self->software = g_steal_pointer (&software);
      for (guint i = 0; libraries && i < hosts->len; i++)
        lease_one (self, call->round, hosts->pdata[i], libraries);
      if (!libraries)
        inf_job_runner_complete (call, INF_JOB_EVENT_PROGRAM_INCOMPATIBLE, error);
    }
  inf_job_call_free (call);
}

void
inf_job_runner_lease (InfJobRunner *runner, const InfJobAction *action)
{
  InfJobCall *call = inf_job_call_new (runner, action->round, NULL);
  GError *error = NULL;
  g_autoptr (GBytes) snapshot
      = inf_job_store_get_inputs (runner->context->job_store, runner->job->id_text, &error);

  if (snapshot)
    inf_job_needs_find_async (runner->job->spec, runner->context->store, snapshot, on_needs_found,
                              call);
  else
    inf_job_call_complete_later (call, INF_JOB_EVENT_PROGRAM_INCOMPATIBLE, error);
}

/* Lists the nodes of the job's virtual network: this node, and then the hosts. */
static GPtrArray *
list_participants (InfJobRunner *self)
{
  GPtrArray *participants
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_lease_participant_free);
  GPtrArray *hosts = self->job->hosts;
  g_auto (GStrv) own = inf_gossip_dup_own_addresses (self->context->gossip);

  g_ptr_array_add (participants,
                   inf_lease_participant_new (INF_SANDBOX_SUBMITTER_INDEX,
                                              inf_keypair_get_public_key (self->context->keypair),
                                              (const char *const *)own, 0));
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_job_runner_get_client (self, &host->peer_id);
      InfEndpoint *endpoint = inf_lease_client_get_endpoint (client);
      g_ptr_array_add (participants, inf_lease_participant_new (
                                         host->index, inf_lease_client_get_host_key (client),
                                         inf_endpoint_get_addresses (endpoint), host->slots));
    }
  return participants;
}

static void
on_staged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobCall *call = user_data;
  g_autoptr (GError) error = NULL;

  if (inf_lease_client_prepare_finish (INF_LEASE_CLIENT (source), result, &error))
    inf_job_runner_complete (call, INF_JOB_EVENT_STAGED, NULL);
  else
    inf_job_runner_complete (call, INF_JOB_EVENT_STAGE_FAILED, error);
  inf_job_call_free (call);
}

static void
stage_one (InfJobRunner *self, guint round, const InfJobHost *host)
{
  InfLeaseClient *client = inf_job_runner_get_client (self, &host->peer_id);
  InfJobSpec *spec = self->job->spec;
  InfLeasePrepare prepare;

  inf_store_pins_grant (self->staged->pins, &host->peer_id);
  if (self->upload)
    inf_software_upload_add_host (self->upload, &host->peer_id);
  /* All fields are borrowed, so this struct must not be cleared. */
  memset (&prepare, 0, sizeof prepare);
  memcpy (prepare.lease_id, host->lease_id, sizeof prepare.lease_id);
  memcpy (prepare.job_id, self->job->id, sizeof prepare.job_id);
  g_autofree char *name = g_path_get_basename (spec->program);
  prepare.participants = self->participants;
  prepare.own_index = host->index;
  prepare.program_kind = spec->kind;
  prepare.program_name = name;
  prepare.program_path = self->staged->program_path;
  prepare.working_dir = (char *)inf_job_spec_get_working_dir (spec);
  prepare.home_dir = spec->home_dir;
  prepare.shared_paths = self->staged->shared_paths;
  prepare.program = spec->object;
  prepare.program_mtime_unix_ns = self->staged->program_mtime_unix_ns;
  prepare.files = self->staged->files;
  prepare.list = self->staged->list;
  prepare.list_content_bytes = inf_file_list_count_bytes (self->staged->files);
  prepare.manifest = self->staged->manifest;
  prepare.memory_bytes = spec->memory_bytes;
  prepare.time_limit_us = spec->time_limit_us;
  prepare.shares_folder = !spec->separate_folders && self->job->hosts->len > 1;
  inf_lease_client_prepare_async (client, &prepare, self->cancellable, on_staged,
                                  inf_job_call_new (self, round, &host->peer_id));
}

static gboolean
is_still_staging (const InfJobCall *call)
{
  return call->round == call->runner->job->round && call->runner->job->state == INF_JOB_STAGING;
}

static void
retry_stage (gpointer user_data)
{
  InfJobCall *call = user_data;

  if (is_still_staging (call) && !call->runner->is_suspended)
    inf_job_runner_stage (call->runner, &(InfJobAction){ .round = call->round });
  inf_job_call_free (call);
}

static void
on_hashed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobCall *call = user_data;
  InfJobRunner *self = call->runner;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfStagedFiles) staged = inf_job_stager_hash_finish (result, &error);

  if (is_still_staging (call) && g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE)
      && self->job->spec->wait_for_hosts
      && inf_job_runner_get_time_in_state_us (self) < MAX_DISK_WAIT_US)
    {
      g_autofree char *text = g_strdup_printf ("this node's disk is full: %s", error->message);

      inf_job_runner_handle (self, &(InfJobEvent){ .type = INF_JOB_EVENT_BLOCKED, .text = text });
      g_timeout_add_once (STAGE_RETRY_MS, retry_stage, call);
      return;
    }
  if (is_still_staging (call))
    {
      inf_job_runner_forget_hashing (self);
      GPtrArray *hosts = self->job->hosts;
      InfJobEvent event = { .type = INF_JOB_EVENT_STAGE_FAILED, .round = call->round };

      self->staged = g_steal_pointer (&staged);
      if (self->staged && self->software)
        inf_job_runner_start_upload (self);
      for (guint i = 0; self->staged && i < hosts->len; i++)
        stage_one (self, call->round, hosts->pdata[i]);
      if (!self->staged)
        {
          event.code = inf_job_event_code_for (error);
          event.text = error->message;
          inf_job_runner_handle (self, &event);
        }
    }
  inf_job_call_free (call);
}

void
inf_job_runner_stage (InfJobRunner *runner, const InfJobAction *action)
{
  InfJobSpec *spec = runner->job->spec;
  InfJobStore *job_store = runner->context->job_store;
  GError *error = NULL;
  g_autoptr (GBytes) snapshot = inf_job_store_get_inputs (job_store, runner->job->id_text, &error);
  g_autoptr (GPtrArray) earlier
      = snapshot ? inf_job_store_list_earlier_parts (job_store, runner->job, &error) : NULL;

  if (!earlier)
    {
      inf_job_call_complete_later (inf_job_call_new (runner, action->round, NULL),
                                   INF_JOB_EVENT_STAGE_FAILED, error);
      return;
    }
  if (!runner->participants)
    runner->participants = list_participants (runner);
  inf_job_runner_watch_hashing (runner, inf_copy_new ());
  inf_job_stager_hash_async (runner->context->store, spec, snapshot, earlier, runner->hashing,
                             runner->cancellable, on_hashed,
                             inf_job_call_new (runner, action->round, NULL));
}

static void
report_unreachable (InfJobCall *call, const InfLeaseChecked *checked)
{
  const InfJobHost *other = inf_peer_id_equal (checked->unreachable, &call->host)
                                ? NULL
                                : inf_job_get_host (call->runner->job, checked->unreachable);
  g_autofree char *text = g_strdup_printf ("cannot reach %s: %s",
                                           other ? other->name : "the submitter", checked->reason);
  InfJobEvent event = {
    .type = INF_JOB_EVENT_CHECK_FAILED,
    .round = call->round,
    .host = &call->host,
    .code = INF_ERROR_UNREACHABLE,
    .text = text,
    .flag = other != NULL,
  };

  if (other)
    g_signal_emit_by_name (call->runner, "hosts-unreachable", &call->host, checked->unreachable);
  inf_job_runner_handle (call->runner, &event);
}

static void
on_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobCall *call = user_data;
  g_autoptr (GError) error = NULL;
  const InfLeaseChecked *checked
      = inf_lease_client_check_finish (INF_LEASE_CLIENT (source), result, &error);

  if (!checked)
    inf_job_runner_complete (call, INF_JOB_EVENT_CHECK_FAILED, error);
  else if (checked->unreachable)
    report_unreachable (call, checked);
  else
    inf_job_runner_complete (call, INF_JOB_EVENT_CHECKED, NULL);
  inf_job_call_free (call);
}

/* Returns whether the credit reservation @held belongs to the lease of @host. The ledger is
 * written before the job, so after a crash the saved job may lack the lease id. */
static gboolean
is_lease_of (InfJobRunner *self, const InfJobHost *host, const InfLedgerEscrow *held)
{
  static const guint8 unknown[sizeof held->lease_id];

  if (memcmp (host->lease_id, unknown, sizeof unknown) != 0)
    return memcmp (held->lease_id, host->lease_id, sizeof held->lease_id) == 0;
  return inf_peer_id_equal (&held->host, &host->peer_id)
         && memcmp (held->job_id, self->job->id, sizeof held->job_id) == 0;
}

/* Recreates a lease client after a node restart. The ledger stores every lease that has reserved
 * credits, and the lease contains the host's key. */
static InfLeaseClient *
restore_client (InfJobRunner *self, const InfJobHost *host)
{
  const char *const nowhere[] = { NULL };
  g_autoptr (InfEndpoint) known = inf_job_planner_endpoint (self->context, &host->peer_id, NULL);
  g_autoptr (InfEndpoint) endpoint
      = known ? g_steal_pointer (&known) : inf_endpoint_new (&host->peer_id, nowhere);
  g_autoptr (GPtrArray) escrows = inf_ledger_list_escrows (self->context->ledger, NULL);

  for (guint i = 0; escrows && i < escrows->len; i++)
    {
      const InfLedgerEscrow *held = escrows->pdata[i];
      if (!held->lease || !is_lease_of (self, host, held))
        continue;
      g_autoptr (InfLease) lease = inf_lease_from_bytes (held->lease, NULL);
      if (!lease)
        continue;
      InfLeaseClient *client
          = inf_lease_client_new_held (self->context, endpoint, &inf_lease_get_terms (lease)->host,
                                       host->name, lease, held->signed_ucredits);
      add_client (self, client);
      return client;
    }
  return NULL;
}

/**
 * inf_job_runner_need_client:
 *
 * Like inf_job_runner_get_client(), but also restores a lease from before a node restart.
 *
 * Returns: (transfer none) (nullable): the client, or %NULL if no lease with @host is known
 */
InfLeaseClient *
inf_job_runner_need_client (InfJobRunner *runner, const InfJobHost *host)
{
  InfLeaseClient *client = inf_job_runner_get_client (runner, &host->peer_id);

  return client ? client : restore_client (runner, host);
}

void
inf_job_runner_check (InfJobRunner *runner, const InfJobAction *action)
{
  for (guint i = 0; i < action->hosts->len; i++)
    {
      const InfJobHost *host = action->hosts->pdata[i];
      inf_lease_client_check_async (inf_job_runner_get_client (runner, &host->peer_id),
                                    runner->cancellable, on_checked,
                                    inf_job_call_new_for_action (runner, action, host));
    }
}

void
inf_job_runner_start_meter (InfJobRunner *runner, const InfJobAction *action)
{
  gint64 now_us = g_get_monotonic_time ();

  for (guint i = 0; i < action->hosts->len; i++)
    {
      const InfJobHost *host = action->hosts->pdata[i];
      const InfPlanHost *planned = planned_host (runner, &host->peer_id);
      g_autoptr (GError) error = NULL;

      if (!inf_lease_client_start_paying (inf_job_runner_get_client (runner, &host->peer_id),
                                          planned ? planned->escrow_ucredits : 0,
                                          (gint64)runner->job->spec->time_limit_us, now_us, &error))
        {
          InfJobEvent event = { .type = INF_JOB_EVENT_OUT_OF_CREDITS, .text = error->message };
          inf_job_runner_handle (runner, &event);
          return;
        }
    }
}

void
inf_job_runner_stop_meter (InfJobRunner *runner, const InfJobAction *action)
{
  for (guint i = 0; i < action->hosts->len; i++)
    {
      const InfJobHost *host = action->hosts->pdata[i];
      InfLeaseClient *client = inf_job_runner_get_client (runner, &host->peer_id);
      if (client)
        inf_lease_client_stop_paying (client);
    }
  inf_job_runner_check_outages (runner);
}
