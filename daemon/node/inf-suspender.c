#include "daemon/node/inf-suspender.h"

#include "common/inf-clock.h"
#include "daemon/owner/inf-load-rules.h"
#include "daemon/owner/inf-sensors.h"

/* The time between two samples of the load. Without leases, it only affects the offer. */
#define INTERVAL_S 3
#define IDLE_INTERVAL_S 15

/* What is known about a lease. It is attached to the lease. */
typedef struct
{
  InfLoadLease load;
  enum
  {
    SLOT_SHARED,
    SLOT_EXCESS, /* an array's slot that must end, but whose task runner has not been told yet */
    SLOT_ENDING,
  } slot;
  gboolean is_stopped; /* instead of frozen, because it has GPUs */
} Note;

#define NOTE_KEY "inf-suspender-note"

struct _InfSuspender
{
  const InfMachine *machine;
  InfUsageMonitor *resources;
  InfHostService *host;
  InfCapacity *capacity;
  InfCapacityChanged changed;
  gpointer user_data;

  InfSuspensionReason pause;
  gint64 pause_end_unix_us;
  gboolean is_asleep;

  InfLoadRules rules;
  InfLoadMeter meter;
  gint64 sampled_us;
  GCancellable *measuring; /* NULL unless the jobs are being measured */
  guint timer;
  guint interval_s; /* of @timer */
};

static const InfHostPolicy *
get_policy (InfSuspender *self)
{
  return inf_host_admission_get_policy (self->host->admission);
}

static Note *
get_note (InfHostLease *lease)
{
  Note *note = g_object_get_data (G_OBJECT (lease), NOTE_KEY);
  const InfJobContext *context = inf_host_lease_get_parts (lease)->context;

  if (note)
    return note;
  note = g_new0 (Note, 1);
  note->load.slots = inf_host_lease_get_terms (lease)->slots;
  note->load.has_gpus = inf_host_lease_get_terms (lease)->gpus > 0;
  note->load.is_exempt
      = inf_host_lease_has_tenant (lease, inf_keypair_get_peer_id (context->keypair));
  g_object_set_data_full (G_OBJECT (lease), NOTE_KEY, note, g_free);
  return note;
}

/* Returns: (transfer full) (element-type InfHostLease): the leases that hold slots, oldest first */
static GPtrArray *
list_leases (InfSuspender *self)
{
  GPtrArray *leases = inf_lease_table_list (self->host->leases);

  for (guint i = leases->len; i-- > 0;)
    if (!inf_host_lease_holds_slots (leases->pdata[i]))
      g_ptr_array_remove_index (leases, i);
  return leases;
}

/* Returns: (transfer container) (element-type InfLoadLease): in the order of @leases */
static GPtrArray *
list_loads (GPtrArray *leases)
{
  GPtrArray *loads = g_ptr_array_new ();

  for (guint i = 0; i < leases->len; i++)
    g_ptr_array_add (loads, &get_note (leases->pdata[i])->load);
  return loads;
}

static void
stop_lease (InfSuspender *self, InfHostLease *lease, InfCauseCode code)
{
  inf_host_lease_withdraw_async (lease, code, get_policy (self)->notice_s, NULL, NULL);
}

/* A frozen job would keep its cards, so a lease with GPUs is stopped instead. */
static void
suspend (InfSuspender *self, InfHostLease *lease, InfSuspensionReason reason, gint64 until_unix_us)
{
  Note *note = get_note (lease);

  if (!note->load.has_gpus)
    {
      inf_host_lease_suspend (lease, reason, until_unix_us);
      return;
    }
  gboolean has_lost_gpus
      = inf_lease_sandbox_has_lost_gpus (inf_host_lease_get_parts (lease)->sandbox);
  if (note->is_stopped || (reason == INF_SUSPENSION_NONE && !has_lost_gpus))
    return;
  note->is_stopped = TRUE;
  stop_lease (self, lease, has_lost_gpus ? INF_CAUSE_GPU_TAKEN_BACK : INF_CAUSE_GPU_JOB_PAUSED);
}

static void
apply_to_lease (InfSuspender *self, InfHostLease *lease)
{
  Note *note = get_note (lease);
  gboolean ignores_pause = note->load.is_exempt && get_policy (self)->admits_own_jobs;

  if (note->slot == SLOT_EXCESS && inf_host_lease_get_state (lease) == INF_HOST_LEASE_RUNNING)
    {
      note->slot = SLOT_ENDING;
      if (inf_host_lease_runs_tasks (lease))
        inf_lease_sandbox_end_slice (inf_host_lease_get_parts (lease)->sandbox);
    }
  if (self->is_asleep)
    suspend (self, lease, INF_SUSPENSION_ASLEEP, self->pause_end_unix_us);
  else if (self->pause != INF_SUSPENSION_NONE && !ignores_pause)
    suspend (self, lease, self->pause, self->pause_end_unix_us);
  else if (note->load.is_starved)
    suspend (self, lease, INF_SUSPENSION_IN_USE, 0);
  else
    suspend (self, lease, INF_SUSPENSION_NONE, 0);
}

/* Slots beyond the cores are shares of a core, which the owner's load reduces in proportion. */
static guint
count_cores (InfSuspender *self)
{
  return MAX (self->machine->cores, get_policy (self)->slots);
}

static void
update_offer (InfSuspender *self)
{
  g_autoptr (GPtrArray) leases = list_leases (self);
  g_autoptr (GPtrArray) loads = list_loads (leases);
  guint cores = count_cores (self), slots = get_policy (self)->slots;
  guint offered = inf_load_rules_count_offered (&self->rules, cores, slots, loads);
  guint owner_cores = MIN (self->rules.owner_cores, cores) * self->machine->cores;

  inf_capacity_set_load (self->capacity, (owner_cores + cores - 1) / cores, slots - offered);
}

static void
apply (InfSuspender *self)
{
  g_autoptr (GPtrArray) leases = list_leases (self);

  for (guint i = 0; i < leases->len; i++)
    apply_to_lease (self, leases->pdata[i]);
  update_offer (self);
}

static void
sample_load (InfSuspender *self, GPtrArray *loads)
{
  guint64 own_ticks = inf_usage_monitor_get_own_ticks (self->resources);
  InfLoadSample sample = { self->sampled_us, g_get_monotonic_time (), count_cores (self) };
  double share;

  self->sampled_us = sample.end_us;
  if (!inf_load_meter_read (&self->meter, own_ticks, self->machine->cores, &share))
    return;
  sample.owner_cores = share * sample.cores;
  if (sample.begin_us > 0)
    inf_load_rules_add_sample (&self->rules, &sample, loads);
}

static void
check_memory (InfSuspender *self, GPtrArray *leases, GPtrArray *loads)
{
  gboolean has_candidates = FALSE;

  for (guint i = 0; i < leases->len; i++)
    {
      InfLoadLease *load = loads->pdata[i];

      has_candidates |= load->is_frozen || load->has_gpus;
      if (!load->is_frozen)
        continue;
      InfLeaseUsage usage = inf_usage_monitor_measure_lease (self->resources, leases->pdata[i]);
      load->memory_bytes = (guint64)MAX (usage.memory_bytes, 0);
    }
  if (!has_candidates || self->is_asleep)
    return;
  int index = inf_load_rules_evict (loads, inf_memory_read_available_share ());
  if (index < 0)
    return;
  /* The job may be taking more with every second of a grace period. */
  if (((InfLoadLease *)loads->pdata[index])->has_gpus)
    inf_host_lease_withdraw_async (leases->pdata[index], INF_CAUSE_HOST_SHORT_OF_MEMORY, 0, NULL,
                                   NULL);
  else
    stop_lease (self, leases->pdata[index], INF_CAUSE_MEMORY_TAKEN_BACK);
}

static gboolean on_timer (gpointer user_data);

static void
start_timer (InfSuspender *self, guint interval_s)
{
  if (self->interval_s == interval_s)
    return;
  g_clear_handle_id (&self->timer, g_source_remove);
  self->interval_s = interval_s;
  if (interval_s > 0)
    self->timer = g_timeout_add_seconds (inf_clock_scale_timeout (interval_s), on_timer, self);
}

static void
follow_load (InfSuspender *self)
{
  g_autoptr (GPtrArray) leases = list_leases (self);
  g_autoptr (GPtrArray) loads = list_loads (leases);

  sample_load (self, loads);
  check_memory (self, leases, loads);
  apply (self);
}

static void
on_measured (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfSuspender *self = user_data;

  /* If the measurement was cancelled, the suspender has been freed. */
  if (g_task_had_error (G_TASK (result)))
    return;
  g_clear_object (&self->measuring);
  follow_load (self);
}

static gboolean
on_timer (gpointer user_data)
{
  InfSuspender *self = user_data;

  if (self->measuring)
    return G_SOURCE_CONTINUE;
  if (inf_lease_table_has (self->host->leases, inf_host_lease_holds_slots))
    {
      self->measuring = g_cancellable_new ();
      inf_usage_monitor_measure_async (self->resources, self->measuring, on_measured, self);
    }
  else if (get_policy (self)->hosting)
    {
      follow_load (self);
      start_timer (self, IDLE_INTERVAL_S);
    }
  else
    {
      start_timer (self, 0);
      self->sampled_us = 0;
      self->rules.average_cores = 0;
      self->rules.owner_cores = 0;
      update_offer (self);
    }
  return G_SOURCE_CONTINUE;
}

static void
on_lease_changed (InfSuspender *self, InfHostLease *lease)
{
  InfLoadLease *load = &get_note (lease)->load;
  gboolean was_frozen = load->is_frozen;

  load->is_frozen = inf_host_lease_get_suspension (lease).reason != INF_SUSPENSION_NONE;
  if (load->is_frozen != was_frozen)
    self->changed (self->user_data);
  if (inf_host_lease_holds_slots (lease))
    {
      start_timer (self, INTERVAL_S);
      apply_to_lease (self, lease);
    }
  else if (load->is_starved)
    update_offer (self);
}

/**
 * inf_suspender_new:
 * @changed: called when a job was frozen or thawed
 *
 * The other arguments must outlive the result.
 *
 * Returns: (transfer full): an object that waits for inf_suspender_apply_policy()
 */
InfSuspender *
inf_suspender_new (const InfMachine *machine, InfUsageMonitor *resources, InfHostService *host,
                   InfCapacity *capacity, InfCapacityChanged changed, gpointer user_data)
{
  InfSuspender *self = g_new (InfSuspender, 1);

  *self = (InfSuspender){ machine, resources, host, capacity, changed, user_data };
  self->rules.suspend_after_us
      = inf_clock_scale_timeout (INF_LOAD_SUSPEND_AFTER_S) * G_TIME_SPAN_SECOND;
  self->rules.resume_after_us
      = inf_clock_scale_timeout (INF_LOAD_RESUME_AFTER_S) * G_TIME_SPAN_SECOND;
  g_signal_connect_swapped (host->leases, "lease-changed", G_CALLBACK (on_lease_changed), self);
  g_signal_connect_swapped (host->gpus, "changed", G_CALLBACK (apply), self);
  return self;
}

void
inf_suspender_free (InfSuspender *self)
{
  g_signal_handlers_disconnect_by_data (self->host->leases, self);
  g_signal_handlers_disconnect_by_data (self->host->gpus, self);
  g_clear_handle_id (&self->timer, g_source_remove);
  g_cancellable_cancel (self->measuring);
  g_clear_object (&self->measuring);
  g_free (self);
}

/* Marks the newest slots of arrays, until the other leases fit into what the owner shares. */
static void
mark_excess_slots (InfSuspender *self)
{
  g_autoptr (GPtrArray) leases = list_leases (self);
  guint shared = get_policy (self)->hosting ? get_policy (self)->slots : 0;
  guint used = 0;

  for (guint i = 0; i < leases->len; i++)
    if (get_note (leases->pdata[i])->slot == SLOT_SHARED)
      used += inf_host_lease_get_terms (leases->pdata[i])->slots;
  for (guint i = leases->len; i-- > 0 && used > shared;)
    {
      Note *note = get_note (leases->pdata[i]);

      if (note->slot != SLOT_SHARED || !inf_host_lease_get_array_id (leases->pdata[i]))
        continue;
      note->slot = SLOT_EXCESS;
      used -= note->load.slots;
    }
}

/* Call this after inf_capacity_apply(). */
void
inf_suspender_apply_policy (InfSuspender *self)
{
  if (self->timer == 0 && get_policy (self)->hosting)
    {
      g_autoptr (GPtrArray) none = g_ptr_array_new ();

      sample_load (self, none);
      start_timer (self, INTERVAL_S);
    }
  mark_excess_slots (self);
  apply (self);
}

/**
 * inf_suspender_set_paused:
 * @reason: why all leases must be suspended; %INF_SUSPENSION_NONE to end that
 * @until_unix_us: the expected end of the pause, or 0
 */
void
inf_suspender_set_paused (InfSuspender *self, InfSuspensionReason reason, gint64 until_unix_us)
{
  self->pause = reason;
  self->pause_end_unix_us = until_unix_us;
  apply (self);
}

void
inf_suspender_set_asleep (InfSuspender *self, gboolean is_asleep)
{
  self->is_asleep = is_asleep;
  apply (self);
}

/* Stops the frozen jobs as an owner does. @code is sent to their submitters. */
void
inf_suspender_stop_frozen (InfSuspender *self, InfCauseCode code)
{
  g_autoptr (GPtrArray) leases = list_leases (self);

  for (guint i = 0; i < leases->len && !self->is_asleep; i++)
    if (get_note (leases->pdata[i])->load.is_frozen)
      stop_lease (self, leases->pdata[i], code);
}
