#include "daemon/inf-node-private.h"

#include "common/inf-error.h"

/* Applies the owner's sharing rules to new leases, running leases and the capacity announced to
 * peers. */

static guint64
jobs_ticks (gpointer user_data)
{
  InfNode *self = user_data;

  return inf_usage_monitor_get_jobs_ticks (self->resources);
}

static guint64
get_month_bytes (gpointer user_data)
{
  InfNode *self = user_data;

  return inf_traffic_get_month_bytes (self->traffic);
}

static gboolean
pause_stops (InfNode *self, InfOwnerReason reason)
{
  return reason == INF_OWNER_SNOOZED ? self->settings.snooze_stops : self->settings.pause_stops;
}

static void
on_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
}

/* Pauses or resumes hosting according to the rules. A pause also ends running leases if the
 * settings say so. */
void
inf_node_apply_verdict (InfNode *self)
{
  InfOwnerVerdict verdict = inf_owner_get_verdict (self->owner);
  gboolean is_sharing = verdict.reason == INF_OWNER_SHARING;

  if (!self->session)
    return;
  inf_session_set_paused (self->session,
                          is_sharing ? NULL : inf_owner_reason_describe (verdict.reason));
  if (is_sharing || !pause_stops (self, verdict.reason))
    return;
  inf_host_service_end_all_async (inf_session_get_host_service (self->session),
                                  inf_owner_reason_describe (verdict.reason), on_ended, NULL);
}

static void
on_verdict_changed (gpointer user_data)
{
  InfNode *self = user_data;

  inf_node_apply_verdict (self);
  inf_node_emit_capacity_changed (self);
}

void
inf_node_init_sharing (InfNode *self)
{
  const InfOwnerFuncs funcs
      = { .changed = on_verdict_changed, .jobs_ticks = jobs_ticks, .month_bytes = get_month_bytes };

  self->owner = inf_owner_new (&funcs, self);
  self->inhibitor = inf_suspend_inhibitor_new ();
}

/**
 * inf_node_pause:
 * @until_unix_us: when the pause ends; %INF_OWNER_SNOOZED_UNTIL_RESUMED for no end time; 0 to
 *   resume now
 * @stops: whether to stop running jobs
 * @error: #INF_ERROR_FAILED if the settings cannot be saved
 *
 * Sets the owner's manual pause, which overrides all rules.
 */
gboolean
inf_node_pause (InfNode *node, gint64 until_unix_us, gboolean stops, GError **error)
{
  InfSettings settings = node->settings;

  settings.rules.snoozed_until_unix_us = until_unix_us;
  settings.snooze_stops = stops;
  return inf_node_set_settings (node, &settings, error);
}

static guint
count_leases (InfNode *self)
{
  g_autoptr (GPtrArray) leases = NULL;
  guint n = 0;

  if (!self->session)
    return 0;
  leases = inf_host_service_list (inf_session_get_host_service (self->session));
  for (guint i = 0; i < leases->len; i++)
    n += inf_host_lease_holds_slots (leases->pdata[i]);
  return n;
}

/* Updates the lock that prevents suspend, and the claim that lets only one user's node host jobs
 * on this machine. Call this whenever the settings or the leases change. */
void
inf_node_apply_limits (InfNode *self)
{
  inf_suspend_inhibitor_set (self->inhibitor,
                             self->settings.inhibits_suspend && count_leases (self) > 0);
  inf_owner_set_hosting (self->owner, self->session && !inf_session_is_removed (self->session)
                                          && self->settings.hosting && !self->blocked_reason);
}

static const char *
compute_sharing_state (InfNode *self, guint leases, const char **ret_reason)
{
  InfOwnerVerdict verdict = inf_owner_get_verdict (self->owner);

  *ret_reason = "";
  if (self->blocked_reason)
    *ret_reason = "no-sandbox";
  else if (!self->session || self->departure)
    *ret_reason = inf_node_get_state (self);
  if (**ret_reason)
    return "unable";
  if (!self->settings.hosting)
    {
      *ret_reason = "sharing-off";
      return "off";
    }
  *ret_reason = inf_owner_reason_to_text (verdict.reason);
  if (verdict.reason != INF_OWNER_SHARING)
    return "paused";
  return leases > 0 ? "hosting" : "ready";
}

/**
 * inf_node_describe_sharing:
 *
 * Returns: (transfer floating): the value of Host1.State
 */
GVariant *
inf_node_describe_sharing (InfNode *node)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  InfOwnerVerdict verdict = inf_owner_get_verdict (node->owner);
  guint leases = count_leases (node);
  const char *reason;
  const char *state = compute_sharing_state (node, leases, &reason);
  gboolean is_paused = g_str_equal (state, "paused");
  const char *running = pause_stops (node, verdict.reason) ? "stop" : "finish";

  g_variant_dict_insert (&dict, "state", "s", state);
  g_variant_dict_insert (&dict, "reason", "s", reason);
  g_variant_dict_insert (&dict, "until-unix", "x", is_paused ? verdict.until_unix_us : 0);
  g_variant_dict_insert (&dict, "leases", "u", leases);
  g_variant_dict_insert (&dict, "running", "s", is_paused && leases > 0 ? running : "");
  return g_variant_dict_end (&dict);
}

/**
 * inf_node_describe_sensors:
 *
 * Returns: (transfer floating): the reply to Host1.GetSensors
 */
GVariant *
inf_node_describe_sensors (InfNode *node)
{
  static const char *const powers[] = { "unknown", "mains", "battery" };
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  InfOwnerSensors sensors;
  const char *idle_source;

  inf_owner_read_sensors (node->owner, &sensors, &idle_source);
  g_variant_dict_insert (&dict, "idle-seconds", "x", sensors.idle_s);
  g_variant_dict_insert (&dict, "idle-source", "s", idle_source);
  g_variant_dict_insert (&dict, "power", "s", powers[sensors.power]);
  g_variant_dict_insert (&dict, "busy-percent", "i", sensors.busy_percent);
  return g_variant_dict_end (&dict);
}

/**
 * inf_node_respond_to_request:
 * @id: the id of a pending request
 * @response: "accept", "decline", or "always" to accept and add the submitter to the allow list
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_node_respond_to_request (InfNode *node, guint64 id, const char *response, GError **error)
{
  const InfRequest *request = inf_approval_get (node->requests, id);
  InfSettings settings = node->settings;

  if (!g_str_equal (response, "accept") && !g_str_equal (response, "decline")
      && !g_str_equal (response, "always"))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "invalid response '%s'; use accept, decline or always", response);
      return FALSE;
    }
  if (request && g_str_equal (response, "always")
      && (!inf_settings_allow (&settings, &request->submitter, error)
          || !inf_node_set_settings (node, &settings, error)))
    return FALSE;
  return inf_approval_decide (node->requests, id, !g_str_equal (response, "decline"), error);
}
