#include "daemon/owner/inf-owner.h"

#include "common/inf-paths.h"
#include "daemon/owner/inf-machine-claim.h"
#include "daemon/owner/inf-sensors.h"

#define INTERVAL_S 5
#define AWAY_S (10 * 60)
/* The weight of the newest sample in the moving average of the CPU load. A burst of a few
 * seconds should not pause sharing. */
#define SMOOTHING 0.3

struct _InfOwner
{
  InfOwnerFuncs funcs;
  gpointer user_data;
  InfOwnerRules rules;
  InfOwnerVerdict verdict;
  InfIdleWatch *idle_watch; /* NULL unless a rule needs it */
  InfMachineClaim *claim;   /* exclusive right to host; NULL if hosting is off */
  guint timer;
  gboolean has_battery;
  InfPower power;      /* at the last evaluation */
  gboolean is_refused; /* likewise; another node has the machine */
  gboolean is_away;    /* likewise */
  gboolean shares_screen;

  InfLoadMeter meter;
  double busy_percent; /* the owner's average load; -1 if not known yet */
};

static void
sample_cpu (InfOwner *self)
{
  guint64 own_ticks = self->funcs.own_ticks (self->user_data);
  double share;

  if (!inf_load_meter_read (&self->meter, own_ticks, 0, &share))
    return;
  if (self->busy_percent < 0)
    self->busy_percent = 100 * share;
  else
    self->busy_percent += SMOOTHING * (100 * share - self->busy_percent);
}

static void
read_sensors (InfOwner *self, InfOwnerSensors *ret_sensors, const char **ret_idle_source)
{
  ret_sensors->idle_s = inf_idle_watch_get_idle_s (self->idle_watch, ret_idle_source);
  ret_sensors->power = inf_power_read (INF_POWER_SUPPLIES, &self->has_battery);
  ret_sensors->busy_percent = (int)self->busy_percent;
  ret_sensors->month_bytes = self->funcs.month_bytes (self->user_data);
  ret_sensors->is_shared_by_other_node = self->claim && !inf_machine_claim_hold (self->claim);
}

static void
evaluate (InfOwner *self)
{
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();
  InfOwnerVerdict before = self->verdict;
  InfPower power_before = self->power;
  gboolean was_refused = self->is_refused;
  gboolean was_away = self->is_away;
  InfOwnerSensors sensors;
  const char *idle_source;

  read_sensors (self, &sensors, &idle_source);
  self->is_away = self->shares_screen && sensors.idle_s >= AWAY_S;
  self->power = sensors.power;
  self->is_refused = sensors.is_shared_by_other_node;
  self->verdict = inf_owner_rules_evaluate (&self->rules, &sensors, now, before.reason);
  /* While the owner uses the machine, the expected end of the pause changes constantly. Do not
   * report those changes. */
  if (self->verdict.reason != before.reason || self->power != power_before
      || self->is_refused != was_refused || self->is_away != was_away
      || self->verdict.hours_end_unix_us != before.hours_end_unix_us
      || (self->verdict.reason != INF_OWNER_IN_USE
          && self->verdict.until_unix_us != before.until_unix_us))
    self->funcs.changed (self->user_data);
}

static gboolean
on_timer (gpointer user_data)
{
  InfOwner *self = user_data;

  if (self->rules.busy_percent > 0)
    sample_cpu (self);
  evaluate (self);
  return G_SOURCE_CONTINUE;
}

/* Returns whether the rules must be evaluated periodically. Without rules or a battery there is no
 * timer, so an idle node does not wake up. */
static gboolean
needs_timer (const InfOwner *self)
{
  const InfOwnerRules *rules = &self->rules;
  gint64 pause_end_us = inf_owner_rules_get_pause_end_unix_us (rules);

  return (self->claim && !inf_machine_claim_is_listening (self->claim)) || rules->hours.n_ranges > 0
         || self->idle_watch || self->has_battery || rules->busy_percent > 0
         || rules->month_bytes > 0
         || (pause_end_us > 0 && pause_end_us != INF_OWNER_SNOOZED_UNTIL_RESUMED);
}

/**
 * inf_owner_new:
 *
 * Returns: (transfer full): a new #InfOwner without rules, which allows sharing
 */
InfOwner *
inf_owner_new (const InfOwnerFuncs *funcs, gpointer user_data)
{
  InfOwner *owner = g_new0 (InfOwner, 1);

  owner->funcs = *funcs;
  owner->user_data = user_data;
  owner->busy_percent = -1;
  return owner;
}

void
inf_owner_free (InfOwner *owner)
{
  if (!owner)
    return;
  g_clear_handle_id (&owner->timer, g_source_remove);
  inf_idle_watch_free (owner->idle_watch);
  inf_machine_claim_free (owner->claim);
  g_free (owner);
}

static void
reevaluate (gpointer user_data)
{
  InfOwner *self = user_data;

  evaluate (self);
  if (needs_timer (self) && self->timer == 0)
    self->timer = g_timeout_add_seconds (INTERVAL_S, on_timer, self);
  else if (!needs_timer (self))
    g_clear_handle_id (&self->timer, g_source_remove);
}

static void
update_idle_watch (InfOwner *self)
{
  if (self->rules.idle_minutes == 0 && !self->shares_screen)
    g_clear_pointer (&self->idle_watch, inf_idle_watch_free);
  else if (!self->idle_watch)
    self->idle_watch = inf_idle_watch_new (reevaluate, self);
}

/**
 * inf_owner_set_rules:
 *
 * Replaces the rules and evaluates them immediately.
 */
void
inf_owner_set_rules (InfOwner *owner, const InfOwnerRules *rules)
{
  owner->rules = *rules;
  update_idle_watch (owner);
  if (rules->busy_percent > 0 && owner->meter.times.total == 0)
    sample_cpu (owner);
  reevaluate (owner);
}

/**
 * inf_owner_set_hosting:
 * @is_sharing: whether this node hosts jobs when the rules allow it
 *
 * Takes or releases the exclusive right to host on this machine (#InfMachineClaim), and evaluates
 * the rules immediately.
 */
void
inf_owner_set_hosting (InfOwner *owner, gboolean is_sharing)
{
  if (is_sharing == (owner->claim != NULL))
    return;
  if (is_sharing)
    owner->claim = inf_machine_claim_new (inf_paths_is_system_node (), reevaluate, owner);
  else
    g_clear_pointer (&owner->claim, inf_machine_claim_free);
  reevaluate (owner);
}

/* @shares_screen: whether a card that drives a screen is offered, so that the idle time matters */
void
inf_owner_set_shares_screen (InfOwner *owner, gboolean shares_screen)
{
  if (owner->shares_screen == shares_screen)
    return;
  owner->shares_screen = shares_screen;
  update_idle_watch (owner);
  reevaluate (owner);
}

/* Returns whether a screen's card is offered, and nobody has used the machine for ten minutes. */
gboolean
inf_owner_is_away (InfOwner *owner)
{
  return owner->is_away;
}

gboolean
inf_owner_is_on_battery (InfOwner *owner)
{
  return owner->power == INF_POWER_BATTERY;
}

/* Returns whether this node wants to host, but another one has the machine. */
gboolean
inf_owner_is_refused (InfOwner *owner)
{
  return owner->is_refused;
}

InfOwnerVerdict
inf_owner_get_verdict (InfOwner *owner)
{
  return owner->verdict;
}

/**
 * inf_owner_read_sensors:
 * @ret_sensors: (out): the current readings
 * @ret_idle_source: (out) (transfer none): the source of the idle time, or "" if there is none
 */
void
inf_owner_read_sensors (InfOwner *owner, InfOwnerSensors *ret_sensors, const char **ret_idle_source)
{
  sample_cpu (owner);
  read_sensors (owner, ret_sensors, ret_idle_source);
}
