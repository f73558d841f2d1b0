/* Runs host operations on other nodes. The receiver comes first, then the caller. */
#include "daemon/api/ops/inf-ops.h"

#include "common/inf-credits.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "common/record/inf-record-key-file.h"
#include "discovery/identity/inf-node-name.h"
#include "libinfinity/views/host/inf-hours-text.h"
#include "libinfinity/views/host/inf-remote.h"

#include <string.h>
#include <sys/statvfs.h>

static const InfRpcMethod method
    = { "node.remote", &inf_remote_request_type, &inf_remote_reply_type, 10000 };

#define MIN_LEASE_ID_LENGTH 8

static const char *const managed_settings[] = { "slots", "memory-bytes", "disk-bytes",   "price",
                                                "hours", "idle-minutes", "busy-percent", NULL };

static gboolean
check_request (const InfRemoteRequest *request, const InfMember *caller, GError **error)
{
  if (!caller || caller->is_removed)
    return inf_error_set (error, INF_ERROR_DENIED, "only members of the grid can query its nodes");
  if (request->action != INF_REMOTE_JOBS && !caller->is_administrator)
    return inf_error_set (error, INF_ERROR_DENIED, "only administrators can manage other nodes");
  if (request->action == INF_REMOTE_STOP_LEASE && !*request->lease)
    return inf_error_set (error, INF_ERROR_INVALID, "the lease id is empty");
  for (gsize i = 0; i < g_variant_n_children (request->policy); i++)
    {
      g_autofree char *key = NULL;

      g_variant_get_child (request->policy, i, "{sv}", &key, NULL);
      if (!g_strv_contains (managed_settings, key))
        return inf_error_set (error, INF_ERROR_DENIED,
                              "only a node's owner can change '%s'; administrators can set its "
                              "slots, memory, disk, price, hours, idle minutes and busy percentage",
                              key);
    }
  return TRUE;
}

/* Copies only chosen fields, because a program or its progress text can name a user's files. */
static void
list_leases (InfNode *node, gboolean is_public, GPtrArray *leases)
{
  GPtrArray *jobs = inf_usage_monitor_get_jobs (inf_node_get_resources (node))->all;

  for (guint i = 0; i < jobs->len; i++)
    {
      InfHostedJob *job = jobs->pdata[i];

      if (is_public && job->size.slots == 0)
        continue;
      g_autoptr (InfLeaseView) full = inf_record_from_variant (
          &inf_lease_view_type, inf_view_describe_lease (node, job), NULL);
      const InfLeaseView view = {
        .id = is_public ? "" : full->id,
        .job = full->job,
        .job_name = full->job_name,
        .submitter = full->submitter,
        .is_submitter_away = full->is_submitter_away,
        .is_current = TRUE,
        .is_array = full->is_array,
        .slots = full->slots,
        .memory_bytes = full->memory_bytes,
        .state = full->state,
        .suspended_slots = full->suspended_slots,
        .since_unix = full->since_unix,
        .time_limit_us = full->time_limit_us,
        .price = full->price,
        .earned = full->earned,
        .disk_bytes = full->disk_bytes,
        .progress = -1,
        .cpu_milli = -1,
        .memory_used_bytes = -1,
        .network_bytes_s = -1,
      };
      inf_record_list_add (leases, &inf_lease_view_type, &view);
    }
}

static void
on_op_error (InfOp *op, GError *error)
{
  inf_rpc_return_error (op->call, error);
  g_error_free (error);
  inf_op_free (op);
}

static void
on_op_value (InfOp *op, GVariant *value)
{
  const InfRemoteRequest *request = inf_rpc_get_request (op->call);
  g_autoptr (GPtrArray) leases = inf_record_list_new ();
  InfRemoteReply reply = { .leases = leases };

  if (request->action == INF_REMOTE_JOBS || request->action == INF_REMOTE_LEASES)
    list_leases (op->node, request->action == INF_REMOTE_JOBS, leases);
  else
    {
      InfNodeView *status
          = inf_record_from_variant (&inf_node_view_type, inf_view_describe_node (op->node), NULL);

      inf_op_own (op, status, inf_record_unref);
      reply.has_status = TRUE;
      reply.status = *status;
      /* These are private to the owner. */
      reply.status.state_dir = NULL;
      reply.status.chat_ranks = NULL;
      reply.status.has_balance = FALSE;
      reply.status.has_standby = FALSE;
      reply.settings = *inf_node_get_settings (op->node);
      /* It may contain a token. */
      memset (reply.settings.notify_command, 0, sizeof reply.settings.notify_command);
      reply.configured_port = reply.settings.port;
    }
  if (request->action == INF_REMOTE_STATUS)
    g_variant_get (value, "(ttt)", &reply.results_bytes, &reply.jobs_bytes, &reply.disk_bytes);
  inf_rpc_return (op->call, &reply);
  inf_op_free (op);
}

static char *
format_setting (const InfField *field, const InfSettings *settings)
{
  g_autoptr (GVariant) value = inf_field_get (field, settings);

  if (field->type == &inf_field_uint32)
    return g_variant_print (value, FALSE);
  if (field->unit == INF_UNIT_BYTES)
    return inf_quantity_format_size (g_variant_get_uint64 (value));
  if (field->unit == INF_UNIT_MICROCREDITS)
    return inf_credits_format_exact ((gint64)g_variant_get_uint64 (value));
  return g_variant_n_children (value) > 0 ? inf_hours_text_format (value) : g_strdup ("always");
}

static char *
describe_change (const InfRemoteRequest *request)
{
  if (request->action == INF_REMOTE_RESUME)
    return g_strdup ("resume");
  if (request->action == INF_REMOTE_STOP_LEASE)
    return g_strconcat ("stop-lease ", request->lease, NULL);
  if (request->action == INF_REMOTE_PAUSE)
    {
      g_autofree char *duration
          = inf_quantity_format_duration (request->seconds * G_TIME_SPAN_SECOND);
      gboolean is_timed = g_str_equal (request->until, "time");

      return g_strconcat ("pause ", is_timed ? "for " : "until ",
                          is_timed ? duration : request->until, *request->running ? " --" : "",
                          request->running, NULL);
    }
  GString *text = g_string_new ("set");
  for (gsize i = 0; i < g_variant_n_children (request->policy); i++)
    {
      g_autofree char *key = NULL;
      g_autoptr (GVariant) value = NULL;
      InfSettings scratch = { 0 };

      g_variant_get_child (request->policy, i, "{sv}", &key, &value);
      const InfField *field = inf_record_find_field (&inf_settings_type, key);
      /* An invalid value makes the change fail. */
      if (!inf_field_set (field, &scratch, value, NULL))
        continue;
      g_autofree char *shown = format_setting (field, &scratch);
      g_string_append_printf (text, " --%s %s", field->option, shown);
    }
  return g_string_free (text, FALSE);
}

static char *
dup_settings_text (InfNode *node)
{
  g_autoptr (GKeyFile) file = g_key_file_new ();

  inf_record_write_key_file (&inf_settings_type, inf_node_get_settings (node), file, NULL);
  return g_key_file_to_data (file, NULL, NULL);
}

/* @current_bytes: the present setting, which the owner may have chosen */
static gboolean
check_size (GVariant *policy, const char *key, const char *noun, guint64 current_bytes,
            guint64 total_bytes, GError **error)
{
  guint64 wanted_bytes = 0;

  g_variant_lookup (policy, key, "t", &wanted_bytes);
  if (wanted_bytes <= MAX (current_bytes, total_bytes))
    return TRUE;
  g_autofree char *total = inf_quantity_format_size (total_bytes);
  return inf_error_set (error, INF_ERROR_DENIED,
                        "it has only %s of %s, and only its owner can offer more", total, noun);
}

/* An administrator can lower an offer that exceeds the machine, but cannot make or raise one. */
static gboolean
set_policy (InfNode *node, GVariant *policy, GError **error)
{
  const InfSettings *current = inf_node_get_settings (node);
  const InfMachine *machine = inf_node_get_machine (node);
  const char *local_dir = inf_node_get_storage (node)->local_dir;
  struct statvfs disk;
  guint slots = 0;

  g_variant_lookup (policy, "slots", "u", &slots);
  if (slots > MAX (current->slots, machine->cores))
    return inf_error_set (error, INF_ERROR_DENIED,
                          "it has only %u %s, and only its owner can offer more slots",
                          machine->cores, machine->cores == 1 ? "core" : "cores");
  if (statvfs (local_dir, &disk) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read the size of its disk");
  return check_size (policy, "memory-bytes", "memory", current->memory_bytes, machine->memory_bytes,
                     error)
         && check_size (policy, "disk-bytes", "disk space", current->disk_bytes,
                        (guint64)disk.f_blocks * disk.f_frsize, error)
         && inf_ops_set_policy (node, policy, error);
}

/* Records the change first, so that a full disk cannot hide it from the owner. A call that
 * changes nothing is removed again, so that it cannot evict real changes. */
static void
apply_change (InfOp *op, const InfRemoteRequest *request, const InfMember *caller, GError **error)
{
  InfHistory *history = inf_usage_monitor_get_history (inf_node_get_resources (op->node));
  g_autofree char *command = describe_change (request);
  g_autofree char *caller_id = inf_peer_id_to_text (&caller->id);
  InfNode *node = op->node;
  g_autofree char *before = dup_settings_text (node);
  g_autoptr (GError) undo_error = NULL;
  gboolean has_stopped = FALSE;

  if (!inf_history_add_change (history, caller->name, caller_id, command, error))
    return;
  if (request->action == INF_REMOTE_STOP_LEASE)
    has_stopped
        = inf_ops_withdraw_lease (op, request->lease, INF_CAUSE_STOPPED_BY_ADMINISTRATOR, error);
  else if (request->action == INF_REMOTE_SET     ? set_policy (op->node, request->policy, error)
           : request->action == INF_REMOTE_PAUSE ? inf_ops_pause_remotely (
                 op->node, request->until, request->seconds, request->running, error)
                                                 : inf_ops_resume_remotely (op->node, error))
    inf_op_return (op, NULL, NULL);
  g_autofree char *after = dup_settings_text (node);
  if (!has_stopped && g_str_equal (before, after)
      && !inf_history_remove_last_change (history, &undo_error))
    g_warning ("%s", undo_error->message);
}

static void
serve (InfOp *op, const InfRemoteRequest *request, GError **error)
{
  if (!inf_view_require_grid (op->node, error))
    return;
  const InfMember *caller = inf_membership_lookup (inf_node_get_account (op->node)->membership,
                                                   inf_rpc_get_peer_id (op->call));
  if (!check_request (request, caller, error))
    return;
  if (request->action != INF_REMOTE_JOBS && !inf_node_get_settings (op->node)->is_managed)
    inf_error_set (error, INF_ERROR_DECLINED,
                   "not managed; its owner can turn on the setting 'managed'");
  else if (request->action == INF_REMOTE_STATUS)
    inf_ops_check_disk (op, error);
  else if (request->action == INF_REMOTE_JOBS || request->action == INF_REMOTE_LEASES
           || request->action == INF_REMOTE_SHOW)
    inf_op_return (op, NULL, NULL);
  else
    apply_change (op, request, caller, error);
}

static void
handle_call (InfRpcCall *call, gpointer request, gpointer node)
{
  InfOp *op = inf_op_new (node, call, on_op_value, on_op_error);
  GError *error = NULL;

  serve (op, request, &error);
  if (error)
    inf_op_return (op, NULL, error);
}

static void
on_session_opened (InfConnector *connector, InfSession *session, InfNode *node)
{
  inf_rpc_add_handler (session->links, &method, handle_call, node, NULL);
}

/* Makes @node respond to inf_ops_call_nodes(). Call this before the node starts. */
void
inf_ops_serve_remote_calls (InfNode *node)
{
  g_signal_connect_object (inf_node_get_connector (node), "session-opened",
                           G_CALLBACK (on_session_opened), node, 0);
}

/* Returns: (transfer floating) (nullable): an array of #InfRemoteChange, newest first */
GVariant *
inf_ops_list_changes (InfNode *node, GError **error)
{
  g_autoptr (GPtrArray) changes = inf_history_list_changes (
      inf_usage_monitor_get_history (inf_node_get_resources (node)), error);

  return changes ? inf_record_list_to_variant (&inf_remote_change_type, changes) : NULL;
}

typedef struct
{
  InfRemoteAction action;
  InfMembership *membership;
  GPtrArray *replies; /* of InfRemoteReply */
  guint n_calls;
} FanOut;

typedef struct
{
  InfOp *op;
  char *node;
} Call;

static int
compare_nodes (gconstpointer a, gconstpointer b)
{
  return strcmp ((*(InfRemoteReply *const *)a)->node, (*(InfRemoteReply *const *)b)->node);
}

static InfRemoteOutcome
classify (InfRemoteAction action, const GError *error)
{
  if (inf_error_is_unreachable (error) || g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT))
    return INF_REMOTE_NO_RESPONSE;
  if ((action != INF_REMOTE_JOBS && g_error_matches (error, INF_ERROR, INF_ERROR_DECLINED))
      || (action == INF_REMOTE_STOP_LEASE && inf_error_is_not_found (error)))
    return INF_REMOTE_SKIPPED;
  return INF_REMOTE_FAILED;
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Call *call = user_data;
  FanOut *fan_out = call->op->data;
  g_autoptr (GError) error = NULL;
  InfRemoteReply *reply = NULL;

  if (!inf_rpc_call_finish (result, &reply, &error))
    reply = inf_record_new (&inf_remote_reply_type);
  reply->outcome = error ? classify (fan_out->action, error) : INF_REMOTE_DONE;
  inf_set_string (&reply->error, g_strdup (error ? error->message : ""));
  /* Names come from the membership, so that a node cannot reply as another. */
  inf_set_string (&reply->node, call->node);
  inf_set_string ((char **)&reply->status.name, g_strdup (reply->node));
  for (guint i = 0; i < reply->leases->len; i++)
    {
      InfLeaseView *lease = reply->leases->pdata[i];
      InfPeerId id;
      const InfMember *submitter = inf_peer_id_from_text (lease->submitter, &id)
                                       ? inf_membership_lookup (fan_out->membership, &id)
                                       : NULL;

      inf_set_string ((char **)&lease->node, g_strdup (reply->node));
      inf_set_string ((char **)&lease->submitter_name,
                      g_strdup (submitter ? submitter->name : "?"));
      lease->time_limit_us = MIN (lease->time_limit_us, (guint64)INF_LEASE_MAX_DURATION_US);
    }
  g_ptr_array_add (fan_out->replies, reply);
  if (fan_out->replies->len < fan_out->n_calls)
    return;
  g_ptr_array_sort (fan_out->replies, compare_nodes);
  inf_op_return (call->op, inf_record_list_to_variant (&inf_remote_reply_type, fan_out->replies),
                 NULL);
}

/**
 * inf_ops_call_nodes:
 * @target: a member's name or id, or %INF_REMOTE_ALL
 * @value: an #InfRemoteRequest
 *
 * Calls the nodes at once, and returns an #InfRemoteReply for each. They are taken from the
 * membership, because gossip forgets nodes that stay off.
 */
void
inf_ops_call_nodes (InfOp *op, const char *target, GVariant *value, GError **error)
{
  g_autoptr (InfRemoteRequest) request
      = inf_record_from_variant (&inf_remote_request_type, value, error);
  InfMembership *membership = inf_node_get_account (op->node)->membership;
  gboolean is_all = g_str_equal (target, INF_REMOTE_ALL);
  guint timeout_ms = method.timeout_ms;
  InfPeerId id;

  if (!request || !inf_view_require_grid (op->node, error)
      || (!is_all && !inf_node_name_resolve (membership, target, &id, error)))
    return;
  /* Each node checks only its own leases for an ambiguous prefix. */
  if (is_all && request->action == INF_REMOTE_STOP_LEASE
      && strlen (request->lease) < MIN_LEASE_ID_LENGTH)
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "give at least %d characters of the lease id" INF_HINT
                     "or name its node with --on",
                     MIN_LEASE_ID_LENGTH);
      return;
    }
  if (request->action == INF_REMOTE_STOP_LEASE)
    timeout_ms += INF_HOST_POLICY_MAX_NOTICE_S * 1000;

  InfLinks *links = inf_connector_get_session (inf_node_get_connector (op->node))->links;
  g_autoptr (GPtrArray) members = inf_membership_list (membership);
  FanOut *fan_out = inf_op_set_data (op, &(FanOut){ request->action }, sizeof *fan_out);
  fan_out->membership
      = inf_op_own (op, inf_membership_ref (membership), (GDestroyNotify)inf_membership_unref);
  fan_out->replies = inf_op_own (op, inf_record_list_new (), (GDestroyNotify)g_ptr_array_unref);
  for (guint i = 0; i < members->len; i++)
    {
      const InfMember *member = members->pdata[i];

      if (member->is_removed || (!is_all && !inf_peer_id_equal (&member->id, &id)))
        continue;
      const Call call = { op, g_strdup (member->name) };
      fan_out->n_calls++;
      inf_rpc_call_with_timeout_async (links, &member->id, &method, request, timeout_ms,
                                       op->cancellable, on_reply, g_memdup2 (&call, sizeof call));
    }
  if (fan_out->n_calls == 0)
    inf_error_set (error, INF_ERROR_NOT_FOUND, "'%s' is not a member of the grid", target);
}
