#include "daemon/node/inf-sharing.h"

#include "daemon/node/inf-suspend-inhibitor.h"
#include "daemon/owner/inf-owner.h"
#include "libinfinity/views/host/inf-host-text.h"

struct _InfSharing
{
  InfConnector *connector;
  const InfAccount *account;
  const InfSettings *settings;
  const InfMachine *machine;
  InfUsageMonitor *resources;
  InfGpuPool *gpus;
  InfTraffic *traffic;
  InfCapacityChanged changed;
  gpointer user_data;

  InfOwner *owner;
  InfSuspendInhibitor *inhibitor;
};

static guint64
get_own_ticks (gpointer user_data)
{
  InfSharing *self = user_data;

  return inf_usage_monitor_get_own_ticks (self->resources);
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
  const InfSettings *settings = self->settings;
  gint64 now_us = g_get_real_time ();

  if (reason != INF_OWNER_SNOOZED)
    return settings->when_paused == INF_PAUSE_STOP;
  return (settings->snooze_stops && settings->rules.snoozed_until_unix_us > now_us)
         || (settings->remote_pause_stops && settings->rules.remote_pause_until_unix_us > now_us);
}

/* Pauses or resumes hosting according to the rules. A pause suspends the leases, or ends them if
 * the settings say so. */
static void
apply_verdict (InfSharing *self)
{
  InfSession *session = inf_connector_get_session (self->connector);
  InfOwnerVerdict verdict = inf_owner_get_verdict (self->owner);
  gboolean is_sharing = verdict.reason == INF_OWNER_SHARING;
  InfCauseCode cause = inf_owner_reason_to_cause (verdict.reason);
  const char *description = is_sharing ? NULL : inf_cause_code_get_text (cause);
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();

  if (!session)
    return;
  inf_capacity_set_paused (session->capacity, description, verdict.reason == INF_OWNER_ON_BATTERY,
                           verdict.hours_end_unix_us);
  if (!is_sharing && pause_stops (self, verdict.reason))
    {
      inf_host_service_end_all_async (session->host, cause, NULL, NULL);
      inf_suspender_set_paused (session->suspender, INF_SUSPENSION_NONE, 0);
    }
  else
    inf_suspender_set_paused (session->suspender, inf_owner_reason_to_suspension (verdict.reason),
                              inf_owner_verdict_get_end_unix_us (&verdict, now));
}

/* Returns the numbers of jobs, and whether one is suspended for the owner's load. */
static InfSharingView
count_jobs (InfSharing *self)
{
  GPtrArray *jobs = inf_usage_monitor_get_jobs (self->resources)->all;
  InfSharingView view = { 0 };

  for (guint i = 0; i < jobs->len; i++)
    {
      InfHostedJob *job = jobs->pdata[i];
      guint frozen_slots = 0;

      if (job->size.slots == 0)
        continue;
      for (guint k = 0; k < job->leases->len; k++)
        {
          InfHostLease *lease = job->leases->pdata[k];

          if (inf_host_lease_get_suspension (lease).reason == INF_SUSPENSION_NONE)
            continue;
          frozen_slots += inf_host_lease_get_terms (lease)->slots;
          if (inf_host_lease_get_own_suspension (lease) == INF_SUSPENSION_IN_USE)
            view.is_owner_busy = TRUE;
        }
      view.n_leases++;
      if (frozen_slots >= job->size.slots)
        view.n_suspended++;
    }
  return view;
}

/* A job that is starting or ending must not drain the battery, unless the owner allows it. */
static void
update_inhibitor (InfSharing *self)
{
  gboolean saves_battery
      = self->settings->rules.mains_only && inf_owner_is_on_battery (self->owner);
  InfSharingView jobs = count_jobs (self);

  inf_suspend_inhibitor_set (self->inhibitor, self->settings->inhibits_suspend && !saves_battery
                                                  && jobs.n_leases > jobs.n_suspended);
}

static void
on_verdict_changed (gpointer user_data)
{
  InfSharing *self = user_data;

  inf_gpu_pool_set_owner_idle (self->gpus, inf_owner_is_away (self->owner));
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
  if (!session)
    return;
  inf_capacity_set_alone (session->capacity, is_alone);
  inf_suspender_apply_policy (session->suspender);
}

/* Updates the lock that prevents suspend, and the claim that lets only one user's node host jobs
 * on this machine. Call this whenever the settings or the leases change. */
static void
apply_limits (InfSharing *self)
{
  InfSession *session = inf_connector_get_session (self->connector);

  update_inhibitor (self);
  inf_owner_set_hosting (
      self->owner, session && !session->network->is_removed && self->settings->hosting
                       && !self->settings->rules.was_refused && !self->machine->blocked_reason);
}

static void
on_capacity_changed (InfSharing *self)
{
  apply_limits (self);
  self->changed (self->user_data);
}

static void
on_gpus_changed (InfSharing *self)
{
  const GPtrArray *gpus = inf_gpu_pool_list_offered (self->gpus);
  gboolean shares_screen = FALSE;

  for (guint i = 0; i < gpus->len; i++)
    {
      const InfGpu *gpu = gpus->pdata[i];

      shares_screen |= gpu->drives_screen;
    }
  inf_owner_set_shares_screen (self->owner, shares_screen);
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
  const InfOwnerFuncs funcs = { .changed = on_verdict_changed,
                                .own_ticks = get_own_ticks,
                                .month_bytes = get_month_bytes };
  InfSharing *self = g_new (InfSharing, 1);

  *self = (InfSharing){
    .connector = connector,
    .account = account,
    .settings = parts->settings,
    .machine = parts->machine,
    .resources = parts->resources,
    .gpus = parts->gpus,
    .traffic = parts->storage->traffic,
    .changed = changed,
    .user_data = user_data,
    .owner = inf_owner_new (&funcs, self),
    .inhibitor = inf_suspend_inhibitor_new (changed, user_data),
  };
  g_signal_connect_swapped (connector, "session-opened", G_CALLBACK (on_session_opened), self);
  g_signal_connect_swapped (self->gpus, "changed", G_CALLBACK (on_gpus_changed), self);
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
  g_signal_handlers_disconnect_by_data (self->gpus, self);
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
  inf_gpu_pool_set_enabled (self->gpus, self->settings->gpus);
  apply_rules (self);
  if (session)
    inf_session_apply_settings (session);
  apply_verdict (self);
  on_capacity_changed (self);
}

/* Returns whether another node has the machine, so that this one must wait for `host start`. */
gboolean
inf_sharing_is_refused (InfSharing *self)
{
  return inf_owner_is_refused (self->owner);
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
  const InfSharingView jobs = count_jobs (self);
  InfSharingView view
      = { .n_leases = jobs.n_leases,
          .n_suspended = jobs.n_suspended,
          .is_inhibit_refused = self->settings->inhibits_suspend
                                && inf_suspend_inhibitor_is_refused (self->inhibitor) };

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
        view.running = pause_stops (self, verdict.reason) ? "stop" : "suspend";
    }
  else
    {
      InfSession *session = inf_connector_get_session (self->connector);
      const InfHostPolicy *policy = inf_host_admission_get_policy (session->host->admission);

      view.state = view.n_leases > 0 ? "hosting" : "ready";
      view.slots_withheld = policy->slots_withheld;
      view.is_owner_busy = jobs.is_owner_busy || policy->slots_withheld >= policy->slots;
    }
  g_autofree char *title = inf_host_text_format_title (&view);
  view.title = title;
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
