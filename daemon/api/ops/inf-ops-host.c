#include "daemon/api/ops/inf-ops.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "daemon/owner/inf-owner-rules.h"
#include "discovery/identity/inf-node-name.h"

#define READ_SIZE_BYTES 65536

/* Returns: (transfer full) (nullable): @policy with full ids for all allowed submitters */
static GVariant *
resolve_allowed (InfNode *node, GVariant *policy, GError **error)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (policy);
  g_auto (GStrv) allowed = NULL;
  g_autoptr (GError) reason = NULL;
  InfPeerId id;

  if (!g_variant_dict_lookup (&dict, "allowed", "^as", &allowed))
    return g_variant_ref (policy);
  for (char **text = allowed; *text; text++)
    {
      if (!inf_node_name_resolve (inf_node_get_account (node)->membership, *text, &id, &reason))
        {
          inf_error_set (error, INF_ERROR_INVALID, "invalid allowed submitter: %s",
                         reason->message);
          return NULL;
        }
      inf_set_string (text, inf_peer_id_to_text (&id));
    }
  g_variant_dict_insert (&dict, "allowed", "^as", allowed);
  return g_variant_ref_sink (g_variant_dict_end (&dict));
}

/* Checks that a standby that @policy names is another member of the grid. */
static gboolean
check_standby (InfNode *node, GVariant *policy, GError **error)
{
  const InfAccount *account = inf_node_get_account (node);
  g_autoptr (GError) reason = NULL;
  const char *name = INF_STANDBY_AUTO;
  InfPeerId id;

  g_variant_lookup (policy, "standby", "&s", &name);
  if (g_str_equal (name, INF_STANDBY_AUTO) || g_str_equal (name, INF_STANDBY_NONE))
    return TRUE;
  if (!inf_node_name_resolve (account->membership, name, &id, &reason))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the standby must be 'auto', 'none' or a node: %s", reason->message);

  const InfMember *member
      = account->membership ? inf_membership_lookup (account->membership, &id) : NULL;
  if (!member || member->is_removed)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid standby: '%s' is not a member of the grid", name);

  g_autofree char *own_id = inf_identity_dup_peer_id_text (account->identity);
  g_autofree char *named_id = inf_peer_id_to_text (&id);
  if (g_strcmp0 (own_id, named_id) == 0)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid standby: '%s' is this node; name another one", name);
  return TRUE;
}

gboolean
inf_ops_set_policy (InfNode *node, GVariant *policy, GError **error)
{
  const char *blocked_reason = inf_node_get_machine (node)->blocked_reason;
  InfSettings settings = *inf_node_get_settings (node);
  gboolean hosting = FALSE;

  /* A node that cannot host still accepts other settings, but turning hosting on is an error. */
  if (g_variant_lookup (policy, "hosting", "b", &hosting) && hosting && blocked_reason)
    return inf_error_set (error, INF_ERROR_UNSUPPORTED, "this node cannot host jobs: %s",
                          blocked_reason);
  if (!check_standby (node, policy, error))
    return FALSE;
  if (g_variant_lookup (policy, "hosting", "b", NULL))
    settings.rules.was_refused = FALSE;
  g_autoptr (GVariant) resolved = resolve_allowed (node, policy, error);
  return resolved && inf_record_update (&inf_settings_type, &settings, resolved, error)
         && inf_node_set_settings (node, &settings, error);
}

static void
on_gpus_scanned (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;

  inf_gpu_pool_scan_finish (INF_GPU_POOL (source), result, NULL);
  inf_op_return (op, inf_view_list_gpus (op->node), NULL);
}

void
inf_ops_test_gpus (InfOp *op, GError **error)
{
  inf_gpu_pool_scan_async (inf_node_get_gpus (op->node), on_gpus_scanned, op);
}

/* Converts the arguments of Host1.Pause to the time at which the pause ends. */
static gboolean
read_until (const char *until, guint seconds, gint64 *ret_unix_us, GError **error)
{
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();

  if (g_str_equal (until, "resumed"))
    *ret_unix_us = INF_OWNER_SNOOZED_UNTIL_RESUMED;
  else if (g_str_equal (until, "tomorrow"))
    *ret_unix_us = inf_owner_rules_tomorrow_unix_us (now);
  else if (g_str_equal (until, "time") && seconds > 0)
    *ret_unix_us = g_get_real_time () + (gint64)seconds * G_USEC_PER_SEC;
  else
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "invalid end of pause; use 'tomorrow', 'resumed', or 'time' with at least 1 second");
  return TRUE;
}

/* Sets a manual pause, which overrides all rules. 0 resumes now. The owner's choice replaces an
 * administrator's, but an administrator's only adds to the owner's. */
static gboolean
set_pause (InfNode *node, gboolean is_remote, gint64 until_unix_us, gboolean stops, GError **error)
{
  InfSettings settings = *inf_node_get_settings (node);

  settings.rules.remote_pause_until_unix_us = is_remote ? until_unix_us : 0;
  settings.remote_pause_stops = is_remote && stops;
  if (!is_remote)
    {
      settings.rules.snoozed_until_unix_us = until_unix_us;
      settings.snooze_stops = stops;
    }
  return inf_node_set_settings (node, &settings, error);
}

static gboolean
pause_hosting (InfNode *node, gboolean is_remote, const char *until, guint seconds,
               const char *running, GError **error)
{
  gboolean stops = *running ? g_str_equal (running, "stop")
                            : inf_node_get_settings (node)->when_paused == INF_PAUSE_STOP;
  gint64 until_unix_us = 0;

  if (*running && !stops)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid action '%s' for running jobs; use 'stop' or none", running);
  return read_until (until, seconds, &until_unix_us, error)
         && set_pause (node, is_remote, until_unix_us, stops, error);
}

gboolean
inf_ops_pause (InfNode *node, const char *until, guint seconds, const char *running, GError **error)
{
  return pause_hosting (node, FALSE, until, seconds, running, error);
}

gboolean
inf_ops_resume (InfNode *node, GError **error)
{
  return set_pause (node, FALSE, 0, FALSE, error);
}

/* Like inf_ops_pause(), for an administrator. */
gboolean
inf_ops_pause_remotely (InfNode *node, const char *until, guint seconds, const char *running,
                        GError **error)
{
  return pause_hosting (node, TRUE, until, seconds, running, error);
}

/* Ends an administrator's pause. Fails afterward if the owner has paused the node too. */
gboolean
inf_ops_resume_remotely (InfNode *node, GError **error)
{
  if (!set_pause (node, TRUE, 0, FALSE, error))
    return FALSE;
  if (inf_node_get_settings (node)->rules.snoozed_until_unix_us > g_get_real_time ())
    return inf_error_set (error, INF_ERROR_DENIED,
                          "its owner has paused it, and only the owner can end that pause");
  return TRUE;
}

/* Returns: (transfer none) (nullable): the only hosted job whose id starts with @prefix */
static InfHostedJob *
find_job (InfNode *node, const char *prefix, GError **error)
{
  GPtrArray *jobs = inf_usage_monitor_get_jobs (inf_node_get_resources (node))->all;
  InfHostedJob *found = NULL;
  guint n_found = 0;

  for (guint i = 0; i < jobs->len; i++)
    {
      if (!g_str_has_prefix (((InfHostedJob *)jobs->pdata[i])->summary->id, prefix))
        continue;
      found = jobs->pdata[i];
      n_found++;
    }
  if (n_found == 1)
    return found;
  inf_error_set (error, n_found ? INF_ERROR_INVALID : INF_ERROR_NOT_FOUND,
                 n_found ? "'%s' matches several leases; use a longer id"
                         : "no lease id starts with '%s'",
                 prefix);
  return NULL;
}

/* Stops a lease, and reports @code to its submitter.
 *
 * Returns: whether this is the first request to stop it */
gboolean
inf_ops_withdraw_lease (InfOp *op, const char *prefix, InfCauseCode code, GError **error)
{
  InfHostService *host = inf_node_get_host_service (op->node);
  InfHostedJob *job = find_job (op->node, prefix, error);

  if (!job)
    return FALSE;
  gboolean is_first = !job->is_withdrawn;
  job->is_withdrawn = TRUE;
  if (job->is_array)
    inf_host_admission_refuse_array (host->admission, &job->submitter, job->summary->job);
  else
    inf_host_admission_refuse_job (host->admission, job->leases->pdata[0]);
  inf_lease_table_withdraw_async (host->leases, job->leases, code,
                                  inf_node_get_settings (op->node)->grace_s, inf_op_on_done, op);
  return is_first;
}

void
inf_ops_stop_lease (InfOp *op, const char *prefix, GError **error)
{
  inf_ops_withdraw_lease (op, prefix, INF_CAUSE_STOPPED_BY_OWNER, error);
}

GVariant *
inf_ops_read_lease_log (InfNode *node, const char *prefix, guint64 offset, GError **error)
{
  InfHostedJob *job = find_job (node, prefix, error);
  guint64 start = 0;

  if (!job)
    return NULL;
  /* An array shows the output of one batch at a time. */
  offset -= MIN (offset, job->log_offset);
  g_autoptr (GBytes) bytes
      = job->leases->len > 0
            ? inf_host_lease_read_log (job->leases->pdata[0], offset, READ_SIZE_BYTES, &start)
            : g_bytes_new (NULL, 0);
  return g_variant_new ("(t@ay)", job->log_offset + start, inf_wire_variant_from_bytes (bytes));
}
