#include "daemon/node/inf-sharing.h"

#include "daemon/node/inf-suspend-inhibitor.h"
#include "daemon/owner/inf-owner.h"

struct _InfSharing
{
  InfConnector *connector;
  const InfAccount *account;
  const InfSettings *settings;
  const InfMachine *machine;
  InfUsageMonitor *resources;
  InfTraffic *traffic;
  InfCapacityChanged changed;
  gpointer user_data;

  InfOwner *owner;
  InfSuspendInhibitor *inhibitor;
};

static guint64
jobs_ticks (gpointer user_data)
{
  InfSharing *self = user_data;

  return inf_usage_monitor_get_jobs_ticks (self->resources);
}

static guint64
get_month_bytes (gpointer user_data)
{
  InfSharing *self = user_data;

  return inf_traffic_get_month_bytes (self->traffic);
}

static gboolean
pause_stops (InfSharing *self, InfOwnerReason reason)
{
  return reason == INF_OWNER_SNOOZED ? self->settings->snooze_stops
                                     : self->settings->when_paused == INF_PAUSE_STOP;
}

/* Pauses or resumes hosting according to the rules. A pause also ends running leases if the
 * settings say so. */
static void
apply_verdict (InfSharing *self)
{
  InfSession *session = inf_connector_get_session (self->connector);
  InfOwnerVerdict verdict = inf_owner_get_verdict (self->owner);
  gboolean is_sharing = verdict.reason == INF_OWNER_SHARING;

  if (!session)
    return;
  inf_capacity_set_paused (session->capacity,
                           is_sharing ? NULL : inf_owner_reason_describe (verdict.reason),
                           verdict.reason == INF_OWNER_ON_BATTERY, verdict.hours_end_unix_us);
  for (guint i = 0; i < session->host->leases->all->len; i++)
    inf_host_lease_suspend (session->host->leases->all->pdata[i],
                            is_sharing ? INF_SUSPENSION_NONE : INF_SUSPENSION_PAUSED,
                            verdict.until_unix_us);
  if (is_sharing || !pause_stops (self, verdict.reason))
    return;
  inf_host_service_end_all_async (session->host, inf_owner_reason_describe (verdict.reason), NULL,
                                  NULL);
}

static guint
count_jobs (InfSharing *self)
{
  GPtrArray *jobs = inf_usage_monitor_get_jobs (self->resources)->all;
  guint n = 0;

  for (guint i = 0; i < jobs->len; i++)
    n += ((InfHostedJob *)jobs->pdata[i])->size.slots > 0;
  return n;
}

/* A job that outlasts the mains power must not drain the battery, unless the owner allows it. */
static void
update_inhibitor (InfSharing *self)
{
  gboolean saves_battery
      = self->settings->rules.mains_only && inf_owner_is_on_battery (self->owner);

  inf_suspend_inhibitor_set (self->inhibitor, self->settings->inhibits_suspend && !saves_battery
                                                  && count_jobs (self) > 0);
}

static void
on_verdict_changed (gpointer user_data)
{
  InfSharing *self = user_data;

  apply_verdict (self);
  update_inhibitor (self);
  self->changed (self->user_data);
}

/* A node that is alone runs only its owner's jobs, so it needs neither sharing nor mains power. */
static void
apply_rules (InfSharing *self)
{
  InfSession *session = inf_connector_get_session (self->connector);
  gboolean is_alone = inf_account_is_only_member (self->account);
  InfOwnerRules rules = self->settings->rules;

  rules.mains_only &= !is_alone;
  inf_owner_set_rules (self->owner, &rules);
  if (session)
    inf_capacity_set_alone (session->capacity, is_alone);
}

/* Updates the lock that prevents suspend, and the claim that lets only one user's node host jobs
 * on this machine. Call this whenever the settings or the leases change. */
static void
apply_limits (InfSharing *self)
{
  InfSession *session = inf_connector_get_session (self->connector);

  update_inhibitor (self);
  inf_owner_set_hosting (self->owner, session && !session->network->is_removed
                                          && self->settings->hosting
                                          && !self->machine->blocked_reason);
}

static void
on_capacity_changed (InfSharing *self)
{
  apply_limits (self);
  self->changed (self->user_data);
}

static void
on_session_opened (InfSharing *self, InfSession *session)
{
  g_signal_connect_swapped (session, "capacity-changed", G_CALLBACK (on_capacity_changed), self);
  g_signal_connect_swapped (session->network, "removed-changed", G_CALLBACK (apply_limits), self);
  g_signal_connect_swapped (session->gossip, "membership-changed", G_CALLBACK (apply_rules), self);
  apply_rules (self);
  apply_verdict (self);
  apply_limits (self);
}

/**
 * inf_sharing_new:
 * @parts: the parts that @connector was created with; they must outlive the returned object
 * @changed: called when the leases, the settings or the decision to pause have changed
 *
 * Returns: (transfer full): an object that applies no rules until inf_sharing_apply_settings()
 */
InfSharing *
inf_sharing_new (InfConnector *connector, const InfAccount *account, const InfSessionParts *parts,
                 InfCapacityChanged changed, gpointer user_data)
{
  const InfOwnerFuncs funcs
      = { .changed = on_verdict_changed, .jobs_ticks = jobs_ticks, .month_bytes = get_month_bytes };
  InfSharing *self = g_new (InfSharing, 1);

  *self = (InfSharing){
    .connector = connector,
    .account = account,
    .settings = parts->settings,
    .machine = parts->machine,
    .resources = parts->resources,
    .traffic = parts->storage->traffic,
    .changed = changed,
    .user_data = user_data,
    .owner = inf_owner_new (&funcs, self),
    .inhibitor = inf_suspend_inhibitor_new (),
  };
  g_signal_connect_swapped (connector, "session-opened", G_CALLBACK (on_session_opened), self);
  g_signal_connect_swapped (connector, "grid-changed", G_CALLBACK (apply_limits), self);
  g_signal_connect_swapped (inf_usage_monitor_get_jobs (self->resources), "shrunk",
                            G_CALLBACK (on_capacity_changed), self);
  return self;
}

/* The connector must have no session. */
void
inf_sharing_free (InfSharing *self)
{
  g_signal_handlers_disconnect_by_data (self->connector, self);
  g_signal_handlers_disconnect_by_data (inf_usage_monitor_get_jobs (self->resources), self);
  inf_owner_free (self->owner);
  inf_suspend_inhibitor_free (self->inhibitor);
  g_free (self);
}

/**
 * inf_sharing_apply_settings:
 *
 * Call this whenever the settings change.
 */
void
inf_sharing_apply_settings (InfSharing *self)
{
  InfSession *session = inf_connector_get_session (self->connector);
  const InfTrafficLimits limits
      = { self->settings->upload_bytes_s, self->settings->download_bytes_s,
          self->settings->rules.month_bytes };

  inf_traffic_set_limits (self->traffic, &limits);
  apply_rules (self);
  if (session)
    inf_session_apply_settings (session);
  on_capacity_changed (self);
}

/**
 * inf_sharing_describe:
 *
 * Returns: (transfer floating): the value of Host1.State
 */
GVariant *
inf_sharing_describe (InfSharing *self)
{
  InfOwnerVerdict verdict = inf_owner_get_verdict (self->owner);
  InfSharingView view = { .n_leases = count_jobs (self) };

  if (self->machine->blocked_reason)
    {
      view.state = "unable";
      view.reason = "no-sandbox";
    }
  else if (!inf_connector_require_session (self->connector, NULL))
    {
      view.state = "unable";
      view.reason = inf_connector_get_state (self->connector);
    }
  else if (!self->settings->hosting)
    {
      view.state = "off";
      view.reason = "sharing-off";
    }
  else if (verdict.reason != INF_OWNER_SHARING)
    {
      view.state = "paused";
      view.reason = inf_owner_reason_to_text (verdict.reason);
      view.until_unix_us = verdict.until_unix_us;
      if (view.n_leases > 0)
        view.running = pause_stops (self, verdict.reason) ? "stop" : "finish";
    }
  else
    view.state = view.n_leases > 0 ? "hosting" : "ready";
  return inf_record_to_variant (&inf_sharing_view_type, &view);
}

/**
 * inf_sharing_describe_sensors:
 *
 * Returns: (transfer floating): the reply to Host1.GetSensors
 */
GVariant *
inf_sharing_describe_sensors (InfSharing *self)
{
  InfOwnerSensors sensors;
  const char *idle_source;

  inf_owner_read_sensors (self->owner, &sensors, &idle_source);
  const InfSensorsView view = { sensors.idle_s, idle_source, sensors.power, sensors.busy_percent };
  return inf_record_to_variant (&inf_sensors_view_type, &view);
}
