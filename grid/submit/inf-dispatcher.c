#include "grid/submit/inf-dispatcher.h"

#include "common/inf-backoff.h"
#include "common/inf-clock.h"
#include "grid/submit/plan/inf-host-metrics.h"
#include "grid/submit/plan/inf-host-offers.h"
#include "grid/submit/plan/inf-job-planner.h"
#include "grid/submit/plan/inf-schedule.h"

/* Assigns hosts to this node's jobs by running the scheduler over the queue (a pass). A pass
 * runs immediately when a job is added or slots are freed, and at most once a second for gossip
 * updates. A job that keeps waiting causes no disk writes. */

#define GOSSIP_PAUSE_US inf_clock_scale_timeout (G_TIME_SPAN_SECOND)
/* The maximum time between scheduler runs. They must be periodic, because there is no
 * notification when the credit balance grows. */
#define MAX_PAUSE_US (30 * G_TIME_SPAN_SECOND)
/* An array always waits for more slots. With an old ticket, it would get its own slots back ahead
 * of the jobs that arrived during its slice. */
#define WORKING_ARRAY_TICKET_US (5 * G_TIME_SPAN_SECOND)
/* While a job waits for credits. */
#define CREDITS_PAUSE_US inf_clock_scale_timeout (3 * G_TIME_SPAN_SECOND)
/* Scheduler runs over a long queue use at most 1/PAUSE_FACTOR of the main loop's time. */
#define PAUSE_FACTOR 10
#define DEFAULT_DURATION_US (10 * G_TIME_SPAN_MINUTE)
#define N_HISTORY_JOBS 50
#define MAX_LAST_SAMPLES 64
#define UNREACHABLE_EXPIRY_US G_TIME_SPAN_HOUR
/* The delay before asking a host again after it refused a job. It doubles each time. */
static const InfBackoff refusal_backoff
    = { .first_us = 250 * G_TIME_SPAN_MILLISECOND, .factor = 2, .max_us = MAX_PAUSE_US };
/* How long a new job waits for hosts to say how many slots they have, before gossip is trusted. */
#define OFFER_TIMEOUT_US (5 * G_TIME_SPAN_SECOND)
/* How long a job waits for a silent host before it moves to other hosts that are free. */
#define SILENCE_TIMEOUT_US (15 * G_TIME_SPAN_MINUTE)
/* After this node's own absence, a host that announced sleep may have long finished the job. */
#define ASLEEP_TIMEOUT_US (30 * G_TIME_SPAN_SECOND)
/* A host that runs a job replies every second. */
#define MAX_REPORT_AGE_US (3 * G_TIME_SPAN_SECOND)

typedef struct
{
  InfDispatcher *dispatcher;
  InfActiveJob *active;
  InfArray *array; /* or NULL */
  InfJob *job;
  InfScheduleJob scheduled;
  guint64 ticket; /* number on hosts' waitlists; 0 until needed */
  gint64 ticket_drawn_us;
  guint first_run_number; /* of the runs whose lost hosts count */
  guint n_refusals;
  gint64 refused_until_us;
  gint64 silent_since_us; /* since when a host is silent and this node is online, or 0 */
  gboolean was_overdue;   /* see is_wait_overdue(); after the job's last event */
  InfPlan *behind_plan;   /* the last result of get_behind_plan(), or NULL */
} Entry;

typedef struct
{
  InfPeerId one, other;
  gint64 until_us;
} Pair;

struct _InfDispatcher
{
  InfJobContext *context;
  InfJobStore *job_store;
  InfHostOffers *offers;
  InfHostMetrics *metrics;
  GPtrArray *entries;        /* one Entry per job, oldest first */
  GHashTable *durations;     /* program → gint64: its last running time in microseconds */
  GHashTable *last_samples;  /* dup_sample_key() → GBytes: the sample of the last such job */
  GArray *unreachable_pairs; /* of Pair: hosts that could not reach each other */
  guint timer;
  gint64 due_us;
  gint64 last_pass_us;
  gint64 earliest_pass_us;
};

static gboolean on_pass_due (gpointer user_data);

static void
schedule_pass (InfDispatcher *self, gint64 due_us)
{
  due_us = MAX (due_us, self->earliest_pass_us);
  if (self->timer > 0 && self->due_us <= due_us)
    return;
  gint64 left_us = due_us - g_get_monotonic_time ();
  gint64 wait_us = MAX (left_us, 0);
  g_clear_handle_id (&self->timer, g_source_remove);
  self->due_us = due_us;
  self->timer = g_timeout_add ((guint)((wait_us + 999) / 1000), on_pass_due, self);
}

static void
pass_soon (gpointer dispatcher)
{
  schedule_pass (dispatcher, 0);
}

/* A larger offer means that a job has ended on @host, which also frees its memory. */
static void
on_offer_changed (const InfPeerId *host, gboolean has_grown, gpointer dispatcher)
{
  InfDispatcher *self = dispatcher;
  gint64 soon_us = g_get_monotonic_time () + GOSSIP_PAUSE_US;

  for (guint i = 0; has_grown && i < self->entries->len; i++)
    {
      Entry *entry = self->entries->pdata[i];
      GHashTable *refusers = entry->scheduled.refusers;

      if (refusers && GPOINTER_TO_INT (g_hash_table_lookup (refusers, host)) == INF_ERROR_BUSY)
        entry->refused_until_us = MIN (entry->refused_until_us, soon_us);
    }
  pass_soon (self);
}

static void
on_run_removed (InfActiveJob *active, InfJobRunner *runner, Entry *entry)
{
  g_signal_handlers_disconnect_by_data (runner->driver, entry);
}

static void
entry_free (gpointer data)
{
  g_autofree Entry *entry = data;

  g_signal_handlers_disconnect_by_data (entry->active->driver, entry->dispatcher);
  g_signal_handlers_disconnect_by_data (entry->active, entry);
  for (guint i = 0; i < entry->active->runners->len; i++)
    on_run_removed (entry->active, entry->active->runners->pdata[i], entry);
  g_clear_pointer (&entry->scheduled.refusers, g_hash_table_unref);
  g_bytes_unref (entry->scheduled.sample);
  g_clear_pointer (&entry->behind_plan, inf_plan_unref);
  g_object_unref (entry->active);
  if (entry->array)
    g_signal_handlers_disconnect_by_data (entry->array, entry);
  g_clear_object (&entry->array);
}

static void
note_duration (InfDispatcher *self, InfJob *job)
{
  const InfStateTimes *step = &job->state_times[INF_JOB_RUNNING];
  gint64 ran_us = step->ended_unix_us - step->began_unix_us - job->ending.suspended_us;

  if (inf_job_get_state (job) == INF_JOB_DONE && job->ending.run_number > 0 && ran_us > 0)
    g_hash_table_replace (self->durations, g_strdup (job->spec->program),
                          g_memdup2 (&ran_us, sizeof ran_us));
}

static gint64
expect_duration_us (InfDispatcher *self, const InfJobSpec *spec)
{
  if (spec->time_limit_us != inf_job_spec_get_default_time_limit (spec))
    return (gint64)spec->time_limit_us;
  const gint64 *before_us = g_hash_table_lookup (self->durations, spec->program);
  return before_us ? MIN (*before_us, (gint64)spec->time_limit_us) : DEFAULT_DURATION_US;
}

/**
 * inf_dispatcher_new:
 *
 * Returns: (transfer full): a dispatcher without jobs. It loads the running times of recent jobs,
 *   to estimate those of new ones
 */
InfDispatcher *
inf_dispatcher_new (InfJobContext *context, InfJobStore *job_store)
{
  InfDispatcher *self = g_new0 (InfDispatcher, 1);
  g_autoptr (InfJobRows) done
      = inf_job_store_select (job_store, "done", 0, N_HISTORY_JOBS, NULL, NULL);

  self->context = inf_job_context_ref (context);
  self->job_store = inf_job_store_ref (job_store);
  self->offers = inf_host_offers_new (context, on_offer_changed, self);
  self->metrics = inf_host_metrics_new ();
  self->entries = g_ptr_array_new_with_free_func (entry_free);
  self->durations = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  self->last_samples
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_bytes_unref);
  self->unreachable_pairs = g_array_new (FALSE, FALSE, sizeof (Pair));
  for (guint i = done ? inf_job_rows_get_n (done) : 0; i-- > 0;)
    {
      g_autoptr (InfJob) job = inf_job_rows_read (done, i);

      if (job)
        note_duration (self, job);
    }
  return self;
}

void
inf_dispatcher_free (InfDispatcher *dispatcher)
{
  if (!dispatcher)
    return;
  g_clear_handle_id (&dispatcher->timer, g_source_remove);
  g_ptr_array_unref (dispatcher->entries);
  g_hash_table_unref (dispatcher->durations);
  g_hash_table_unref (dispatcher->last_samples);
  g_array_unref (dispatcher->unreachable_pairs);
  inf_host_metrics_free (dispatcher->metrics);
  inf_host_offers_free (dispatcher->offers);
  inf_job_store_unref (dispatcher->job_store);
  inf_job_context_unref (dispatcher->context);
  g_free (dispatcher);
}

static gboolean
has_been_silent (const Entry *entry, const InfRun *run, gint64 duration_us)
{
  return entry->silent_since_us != 0 && inf_run_get_silent_host (run)
         && g_get_monotonic_time () - entry->silent_since_us >= duration_us;
}

static gboolean
is_move_due (const Entry *entry, const InfRun *run)
{
  const InfJobHost *first = run->hosts->pdata[0];
  gboolean is_confirmed = g_get_real_time () - first->seen_unix_us < MAX_REPORT_AGE_US
                          || has_been_silent (entry, run, ASLEEP_TIMEOUT_US);
  gint64 delay_us = 0;
  gboolean may_move = inf_retry_policy_plans_move (run, &delay_us);

  return may_move && delay_us == 0 && is_confirmed
         && inf_job_streams_can_repeat_stdin (entry->active->streams, entry->job);
}

/* Returns whether the job should leave its suspended or silent host, if others can take it. */
static gboolean
is_wait_overdue (const Entry *entry)
{
  InfJobRunner *runner = inf_active_job_get_runner (entry->active);

  if (!runner)
    return FALSE;
  const InfRun *run = runner->driver->run;
  if (inf_run_get_suspended_host (run))
    return is_move_due (entry, run);
  return has_been_silent (entry, run, run->in_state.is_overdue ? 0 : SILENCE_TIMEOUT_US)
         && inf_retry_policy_has_retries_left (entry->job);
}

/* Returns whether the job is leaving a suspended host, and has not chosen its next hosts yet. */
static gboolean
is_moving (const Entry *entry)
{
  const InfRun *run = inf_job_get_run (entry->job);

  return run && inf_run_is_active (run) && inf_cause_is (run->cause, INF_CAUSE_MOVED);
}

static void
add_leases (InfDispatcher *self, InfSchedule *schedule, Entry *entry, InfJobRunner *runner)
{
  const InfJobSpec *spec = entry->job->spec;
  const InfRun *run = runner->driver->run;
  gboolean is_suspended = inf_run_get_suspended_host (run) != NULL;
  gint64 left_us = 0;

  /* The other hosts of a silent one have long ended the job, and can run its next attempt. */
  if (!is_suspended && is_wait_overdue (entry))
    return;
  /* A batch gives its slots up as soon as another job waits. */
  if (run->state <= INF_JOB_RUNNING && !entry->array)
    left_us = MIN (expect_duration_us (self, spec), run->limit_us);
  if (run->state == INF_JOB_RUNNING)
    left_us -= inf_run_driver_get_time_in_state_us (runner->driver) - run->suspension.total_us;

  for (guint i = 0; i < run->hosts->len; i++)
    {
      const InfJobHost *host = run->hosts->pdata[i];

      if (!inf_lease_clients_holds_slots (runner->hosts, host))
        continue;
      inf_schedule_add_lease (schedule, &host->peer_id, host->slots,
                              inf_job_spec_get_memory_bytes (spec, host->slots), spec->gpus,
                              left_us);
      if (!entry->array && (is_suspended || is_moving (entry)))
        inf_schedule_yield_lease (schedule, &host->peer_id, &entry->scheduled);
    }
}

static InfSchedule *
begin_schedule (InfDispatcher *self, InfJobPlanner *planner)
{
  gint64 now_us = g_get_monotonic_time ();
  guint share;

  inf_host_metrics_apply (self->metrics, planner->candidates, planner->n_candidates, now_us);
  InfSchedule *schedule = inf_schedule_new (planner->candidates, planner->n_candidates);
  inf_schedule_set_sent_files (schedule, inf_job_store_get_sent_files (self->job_store),
                               g_get_real_time ());
  for (guint i = 0; i < planner->n_candidates; i++)
    if (inf_host_offers_get_share (self->offers, &planner->candidates[i].id, &share))
      inf_schedule_set_share (
          schedule, &planner->candidates[i].id, share,
          inf_host_offers_get_holder (self->offers, &planner->candidates[i].id));

  for (guint i = self->unreachable_pairs->len; i-- > 0;)
    {
      const Pair *pair = &g_array_index (self->unreachable_pairs, Pair, i);

      if (now_us < pair->until_us)
        inf_schedule_add_unreachable_pair (schedule, &pair->one, &pair->other);
      else
        g_array_remove_index (self->unreachable_pairs, i);
    }

  for (guint i = 0; i < self->entries->len; i++)
    {
      Entry *entry = self->entries->pdata[i];

      for (guint k = 0; k < entry->active->runners->len; k++)
        add_leases (self, schedule, entry, entry->active->runners->pdata[k]);
    }
  return schedule;
}

/* Remembers the hosts that refused a job, so that they are asked again only after an exponential
 * backoff. The job forgets those hosts when it is queued, and would otherwise ask them again
 * immediately. */
static void
track_refusers (InfDispatcher *self, Entry *entry)
{
  GPtrArray *excluded = entry->job->retries.excluded, *busy = entry->job->retries.busy_hosts;
  GHashTable **refusers = &entry->scheduled.refusers;

  if (self->last_pass_us >= entry->refused_until_us)
    g_clear_pointer (refusers, g_hash_table_unref);
  if (excluded->len + busy->len > 0 && !*refusers)
    {
      *refusers = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
      entry->refused_until_us
          = self->last_pass_us + inf_backoff_get_delay_us (&refusal_backoff, entry->n_refusals++);
    }
  for (guint i = 0; i < excluded->len; i++)
    g_hash_table_insert (*refusers, inf_peer_id_copy (excluded->pdata[i]),
                         GINT_TO_POINTER (INF_ERROR_REFUSED));
  for (guint i = 0; i < busy->len; i++)
    g_hash_table_insert (*refusers, inf_peer_id_copy (busy->pdata[i]),
                         GINT_TO_POINTER (INF_ERROR_BUSY));
  if (*refusers)
    schedule_pass (self, entry->refused_until_us);
}

/* Adds the ids of the nodes that @job is asking for a lease to the set @ids. */
static void
add_leasing_hosts (const InfJob *job, GHashTable *ids)
{
  for (guint i = 0; i < job->runs->len; i++)
    {
      const InfRun *run = job->runs->pdata[i];

      for (guint k = 0; run->state == INF_JOB_LEASING && k < run->hosts->len; k++)
        g_hash_table_add (ids, &((InfJobHost *)run->hosts->pdata[k])->peer_id);
    }
}

static void
update_waitlists (InfDispatcher *self, const InfJobPlanner *planner, InfSchedule *schedule)
{
  g_autoptr (GHashTable) leasing_hosts = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);

  for (guint i = 0; i < self->entries->len; i++)
    add_leasing_hosts (((Entry *)self->entries->pdata[i])->job, leasing_hosts);
  for (guint i = 0; i < planner->n_candidates; i++)
    {
      const InfPeerId *host = &planner->candidates[i].id;
      guint slots;
      const InfScheduleJob *waiter = inf_schedule_get_waiter (schedule, host, &slots);
      Entry *entry = waiter ? waiter->user_data : NULL;

      /* Keep this node's waitlist position at the host until the pending lease is granted. */
      if (g_hash_table_contains (leasing_hosts, host))
        continue;
      if (entry && entry->ticket == 0)
        {
          entry->ticket = inf_host_offers_draw_ticket (self->offers);
          entry->ticket_drawn_us = self->last_pass_us;
        }
      inf_host_offers_request (self->offers, host, entry ? entry->ticket : 0, slots);
    }
}

static gboolean
is_offline (InfDispatcher *self, const InfPeerId *host)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, host);

  return !info || (info->state != INF_PEER_ALIVE && info->state != INF_PEER_SUSPECT);
}

/* Returns: (transfer container): the ids of the hosts that failed the job and are now offline */
static GPtrArray *
list_lost_hosts (InfDispatcher *self, const Entry *entry)
{
  const InfJob *job = entry->job;
  GPtrArray *lost = g_ptr_array_new ();

  for (guint i = 0; i < job->retries.excluded->len; i++)
    if (is_offline (self, job->retries.excluded->pdata[i]))
      g_ptr_array_add (lost, job->retries.excluded->pdata[i]);
  /* A queued job excludes no hosts. Losses from before a restart don't count, because all nodes
   * appear to be offline at first. */
  for (guint i = 0; i < job->past_hosts->len; i++)
    {
      InfJobHost *host = job->past_hosts->pdata[i];

      if (host->run_number >= entry->first_run_number && host->contact != INF_JOB_CONTACT_OK
          && is_offline (self, &host->peer_id))
        g_ptr_array_add (lost, &host->peer_id);
    }
  return lost;
}

/* A lost host may never return, so a job that does not fit without it may use this node. */
static void
decide_on_submitter (InfDispatcher *self, const InfJobPlanner *planner, const Entry *entry,
                     InfPlanRequest *request)
{
  g_autoptr (GPtrArray) lost = list_lost_hosts (self, entry);

  if (lost->len == 0)
    {
      const InfRun *run = inf_job_get_run (entry->job);
      gboolean may_be_lost
          = run && inf_run_get_silent_host (run) && !inf_run_get_suspended_host (run);

      request->avoids_submitter = entry->job->avoids_submitter && !may_be_lost;
      return;
    }
  g_autofree InfPlanCandidate *nodes
      = g_memdup2 (planner->candidates, planner->n_candidates * sizeof *nodes);
  for (guint i = 0; i < planner->n_candidates; i++)
    nodes[i].has_failed
        = g_ptr_array_find_with_equal_func (lost, &nodes[i].id, inf_peer_id_equal, NULL);
  request->needs_submitter
      = !inf_plan_should_avoid_submitter (request, nodes, planner->n_candidates);
}

static void
limit_spending (InfPlanRequest *request, const InfJob *job)
{
  request->has_budget = TRUE;
  request->budget_ucredits = inf_job_get_budget_ucredits (job);
  /* Higher prices must not use up the maximum cost before the first retry. */
  if (request->budget_ucredits == job->max_cost_ucredits && inf_retry_policy_has_retries_left (job))
    request->budget_ucredits /= 2;
  /* Shorter attempts would spend the credits on starting and stopping. */
  if ((job->attempt > 1 || job->runs->len > 0) && inf_job_pauses_for_credits (job))
    request->min_run_us = (gint64)job->spec->checkpoint_interval_us;
}

static char *
dup_sample_key (const InfJobSpec *spec)
{
  return g_strconcat (spec->program, "\n", spec->working_dir, NULL);
}

/* A held job has its files only once it is released, so this waits until the job is first placed.
 */
static void
load_sample (InfDispatcher *self, Entry *entry)
{
  if (entry->scheduled.sample)
    return;
  entry->scheduled.sample = inf_job_store_get_sample (self->job_store, entry->job->id_text);
  if (g_hash_table_size (self->last_samples) >= MAX_LAST_SAMPLES)
    g_hash_table_remove_all (self->last_samples);
  g_hash_table_insert (self->last_samples, dup_sample_key (entry->job->spec),
                       g_bytes_ref (entry->scheduled.sample));
}

static InfPlan *
place_job (InfDispatcher *self, const InfJobPlanner *planner, InfSchedule *schedule,
           InfScheduleJob *job, const InfJobSpec *spec, const InfJobFindings *findings)
{
  Entry *entry = job->user_data;

  job->request = inf_job_planner_make_request (planner, spec, findings);
  /* Only a plan that a user has requested has no entry. */
  job->request.lists_all_unusable = !entry;
  if (entry)
    {
      load_sample (self, entry);
      job->request.time_limit_us = inf_job_get_time_left_us (entry->job);
      job->request.dropped = (const char *const *)entry->job->retries.dropped;
      job->waits_for_hosts = inf_job_waits_for_hosts (entry->job);
      limit_spending (&job->request, entry->job);
      decide_on_submitter (self, planner, entry, &job->request);
    }
  job->expected_us = MIN (expect_duration_us (self, spec), job->request.time_limit_us);
  g_autoptr (InfPlan) plan = inf_schedule_place (schedule, job);
  /* The schedule leaves time limits to the hosts, so a user's plan is always checked. */
  if (plan && (!entry || plan->code == INF_ERROR_NO_HOSTS))
    return inf_job_planner_check_size (planner, spec, &job->request, plan);
  return g_steal_pointer (&plan);
}

/* An outage of a few seconds marks a host as offline. That must not fail a job that has been
 * waiting for it to become free. */
static void
follow_plan (Entry *entry, const InfJobPlanner *planner, InfPlan *plan)
{
  gboolean is_outage = plan->code == INF_ERROR_NO_HOSTS && entry->job->is_queued
                       && !entry->scheduled.waits_for_hosts
                       && entry->job->retries.excluded->len == 0
                       && inf_job_planner_fits_if_online (planner, &entry->scheduled.request);
  g_autoptr (InfPlan) waiting = is_outage ? inf_plan_new_busy (plan->cause) : NULL;

  inf_active_job_follow_plan (entry->active, waiting ?: plan);
}

/* Takes the slots of the job's next attempt from @schedule. Returns whether they are free. */
static gboolean
place_next_attempt (InfDispatcher *self, const InfJobPlanner *planner, InfSchedule *schedule,
                    Entry *entry, const InfJobHost *avoided)
{
  InfScheduleJob *job = &entry->scheduled;

  g_clear_pointer (&job->refusers, g_hash_table_unref);
  job->refusers = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  job->can_defer = FALSE;
  g_hash_table_insert (job->refusers, inf_peer_id_copy (&avoided->peer_id),
                       GINT_TO_POINTER (INF_ERROR_REFUSED));
  g_autoptr (InfPlan) plan
      = place_job (self, planner, schedule, job, entry->job->spec, entry->job->findings);
  return inf_plan_is_possible (plan);
}

/* A silent or suspended host has the job's work, so it is given up only if the job can start
 * elsewhere. Jobs that are already moving come first, or all would give up their work for one slot.
 */
static void
replace_hosts (InfDispatcher *self, const InfJobPlanner *planner, InfSchedule *schedule)
{
  for (guint i = 0; i < self->entries->len; i++)
    {
      Entry *entry = self->entries->pdata[i];
      const InfRun *run = inf_job_get_run (entry->job);

      if (is_moving (entry) && run->suspension.host_position < run->hosts->len)
        place_next_attempt (self, planner, schedule, entry,
                            run->hosts->pdata[run->suspension.host_position]);
    }
  for (guint i = 0; i < self->entries->len; i++)
    {
      Entry *entry = self->entries->pdata[i];

      if (!is_wait_overdue (entry) || inf_job_driver_is_withheld (entry->active->driver))
        continue;
      InfJobRunner *runner = inf_active_job_get_runner (entry->active);
      const InfRun *run = runner->driver->run;
      const InfJobHost *host = inf_run_get_suspended_host (run) ?: inf_run_get_silent_host (run);
      gboolean can_start = place_next_attempt (self, planner, schedule, entry, host);
      if (can_start)
        inf_run_driver_handle (runner->driver,
                               &(InfJobEvent){ .type = INF_JOB_EVENT_WAIT_EXPIRED });
    }
}

/* Returns whether @entry is an ordinary job that must be placed. */
static gboolean
wants_hosts (const Entry *entry)
{
  return !entry->array && inf_job_driver_wants_hosts (entry->active->driver);
}

static gboolean
can_defer (const Entry *entry)
{
  const InfStateTimes *times = &entry->job->state_times[INF_JOB_PLANNING];

  return inf_job_get_state (entry->job) == INF_JOB_PLANNING
         && inf_job_driver_get_age_us (entry->active->driver, times) < OFFER_TIMEOUT_US;
}

/* Returns whether the job must wait for its standby, and tells it so. */
static gboolean
withhold (Entry *entry)
{
  if (!inf_job_driver_is_withheld (entry->active->driver))
    return FALSE;
  g_autoptr (InfPlan) plan = inf_plan_new_busy (&(InfCause){ INF_CAUSE_AWAITING_STANDBY });
  if (inf_job_driver_wants_hosts (entry->active->driver))
    inf_active_job_follow_plan (entry->active, plan);
  schedule_pass (entry->dispatcher, entry->dispatcher->last_pass_us + GOSSIP_PAUSE_US);
  return TRUE;
}

/* Arrays get the slots that no other job needs. After each batch, they go to the end of this queue
 * and of the hosts' waitlists. */
static void
place_arrays (InfDispatcher *self, const InfJobPlanner *planner, InfSchedule *schedule)
{
  for (guint i = 0, n_left = self->entries->len; n_left-- > 0; i++)
    {
      Entry *entry = self->entries->pdata[i];

      if (!entry->array || !inf_array_wants_hosts (entry->array) || withhold (entry))
        continue;
      load_sample (self, entry);
      entry->scheduled.request
          = inf_job_planner_make_request (planner, entry->job->spec, entry->job->findings);
      entry->scheduled.request.dropped = (const char *const *)entry->job->retries.dropped;
      entry->scheduled.can_defer = can_defer (entry);
      if (inf_array_is_working (entry->array)
          && self->last_pass_us - entry->ticket_drawn_us >= WORKING_ARRAY_TICKET_US)
        entry->ticket = 0;
      if (inf_array_place (entry->array, schedule, &entry->scheduled))
        {
          entry->ticket = 0;
          g_ptr_array_add (self->entries, g_ptr_array_steal_index (self->entries, i));
          i--; /* the next entry has moved to this index */
        }
      schedule_pass (self, self->last_pass_us + GOSSIP_PAUSE_US);
    }
}

/* An array's slices end while any other job waits.
 * @n_waiting: positive if a job that is no array does */
static void
report_contention (InfDispatcher *self, guint n_waiting)
{
  Entry **entries = (Entry **)self->entries->pdata;

  for (guint i = 0; i < self->entries->len; i++)
    if (entries[i]->array && inf_array_lacks_slots (entries[i]->array))
      n_waiting++;
  for (guint i = 0; i < self->entries->len; i++)
    {
      InfArray *array = entries[i]->array;

      if (!array)
        continue;
      guint n_others = inf_array_lacks_slots (array) ? n_waiting - 1 : n_waiting;
      inf_array_set_contended (array, n_others > 0);
    }
}

/* Returns: (transfer none): the plan of a job that waits for the job named in @ahead. Wording it
 *   again for each job would take most of the time of a pass */
static InfPlan *
get_behind_plan (Entry *entry, InfCause *ahead)
{
  if (entry->behind_plan && g_str_equal (entry->behind_plan->cause->then->other, ahead->other))
    return entry->behind_plan;
  g_clear_pointer (&entry->behind_plan, inf_plan_unref);
  entry->behind_plan
      = inf_plan_new_busy (&(InfCause){ INF_CAUSE_BEHIND_EARLIER_JOBS, .then = ahead });
  return entry->behind_plan;
}

static void
place_jobs (InfDispatcher *self)
{
  g_auto (InfJobPlanner) planner = { 0 };
  InfCause ahead = { INF_CAUSE_AWAITING_JOB };

  inf_job_planner_init (&planner, self->context);
  g_autoptr (InfSchedule) schedule = begin_schedule (self, &planner);
  for (guint i = 0; i < self->entries->len; i++)
    {
      Entry *entry = self->entries->pdata[i];

      if (!wants_hosts (entry) || withhold (entry))
        continue;
      track_refusers (self, entry);
      entry->scheduled.can_defer = can_defer (entry);
      g_autoptr (InfPlan) plan = place_job (self, &planner, schedule, &entry->scheduled,
                                            entry->job->spec, entry->job->findings);
      if (plan && inf_cause_is (plan->cause, INF_CAUSE_TOO_FEW_CREDITS))
        schedule_pass (self, self->last_pass_us + CREDITS_PAUSE_US);
      /* Naming the running job instead would change every queued job whenever one starts. */
      if (plan && ahead.other && inf_cause_is (plan->cause, INF_CAUSE_BEHIND_EARLIER_JOBS))
        {
          inf_plan_unref (plan);
          plan = inf_plan_ref (get_behind_plan (entry, &ahead));
        }
      if (plan && plan->code == INF_ERROR_BUSY)
        ahead.other = entry->job->name;
      if (plan)
        follow_plan (entry, &planner, plan);
      else
        schedule_pass (self, self->last_pass_us + GOSSIP_PAUSE_US);
    }
  place_arrays (self, &planner, schedule);
  report_contention (self, ahead.other != NULL);
  update_waitlists (self, &planner, schedule);
  replace_hosts (self, &planner, schedule);
}

static gboolean
on_pass_due (gpointer user_data)
{
  InfDispatcher *self = user_data;
  gboolean is_needed = !inf_host_offers_is_empty (self->offers);

  self->timer = 0;
  self->last_pass_us = g_get_monotonic_time ();
  for (guint i = self->entries->len; i-- > 0;)
    {
      Entry *entry = self->entries->pdata[i];

      is_needed = is_needed || wants_hosts (entry)
                  || (entry->array && inf_array_wants_hosts (entry->array))
                  || is_wait_overdue (entry);
      if (!inf_job_is_finished (entry->job) && !entry->active->driver->is_suspended)
        continue;
      note_duration (self, entry->job);
      g_ptr_array_remove_index (self->entries, i);
    }
  /* The job queue can still exist after this node has gone offline. Gossip then has no record of
   * any node, not even of this one. */
  g_autoptr (InfPeerInfo) own
      = inf_gossip_lookup (self->context->gossip, inf_keypair_get_peer_id (self->context->keypair));
  if (!is_needed || !own)
    return G_SOURCE_REMOVE;
  place_jobs (self);
  gint64 took_us = g_get_monotonic_time () - self->last_pass_us;
  self->earliest_pass_us = self->last_pass_us + MIN (PAUSE_FACTOR * took_us, GOSSIP_PAUSE_US);
  schedule_pass (self, self->last_pass_us + MAX_PAUSE_US);
  return G_SOURCE_REMOVE;
}

/* Remembers two hosts that cannot reach each other. */
static void
note_partition (InfDispatcher *self, const InfJobEvent *event)
{
  if (event->type != INF_JOB_EVENT_HOSTS_PARTITIONED)
    return;
  Pair pair
      = { *event->host, *event->partition.other, g_get_monotonic_time () + UNREACHABLE_EXPIRY_US };
  g_array_append_val (self->unreachable_pairs, pair);
}

static void
track_wait (Entry *entry, const InfRun *run)
{
  InfDispatcher *self = entry->dispatcher;
  const InfJobHost *silent = inf_run_get_silent_host (run);

  if (!silent || !inf_job_planner_can_blame_silent_host (self->context, &silent->peer_id))
    entry->silent_since_us = 0;
  else if (entry->silent_since_us == 0)
    entry->silent_since_us = g_get_monotonic_time ();

  gboolean is_overdue = is_wait_overdue (entry);
  if (is_overdue)
    schedule_pass (self, entry->was_overdue ? self->last_pass_us + MAX_PAUSE_US : 0);
  entry->was_overdue = is_overdue;
}

static void
on_run_handled (InfRunDriver *driver, const InfJobEvent *event, Entry *entry)
{
  note_partition (entry->dispatcher, event);
  if (!entry->array)
    track_wait (entry, driver->run);
}

static void
on_run_added (InfActiveJob *active, InfJobRunner *runner, Entry *entry)
{
  g_signal_connect (runner->driver, "handled", G_CALLBACK (on_run_handled), entry);
}

/* The job for which an array ends a slice may have arrived after the array drew its ticket. */
static void
on_slice_ended (Entry *entry)
{
  entry->ticket = 0;
  pass_soon (entry->dispatcher);
}

/**
 * inf_dispatcher_add:
 * @active: a job that has not begun
 * @array: (nullable): starts the batches, if the job is an array
 *
 * Adds a job at the end of the queue. The dispatcher holds a reference until the job finishes.
 */
void
inf_dispatcher_add (InfDispatcher *dispatcher, InfActiveJob *active, InfArray *array)
{
  Entry *entry = g_new0 (Entry, 1);

  entry->dispatcher = dispatcher;
  entry->active = g_object_ref (active);
  entry->array = array ? g_object_ref (array) : NULL;
  entry->job = active->job;
  entry->first_run_number = entry->job->n_runs;
  if (entry->job->stage <= INF_JOB_STAGE_WAITING)
    entry->first_run_number++;
  entry->scheduled.user_data = entry;
  g_ptr_array_add (dispatcher->entries, entry);
  g_signal_connect_swapped (active->driver, "slots-changed", G_CALLBACK (pass_soon), dispatcher);
  g_signal_connect (active, "run-added", G_CALLBACK (on_run_added), entry);
  g_signal_connect (active, "run-removed", G_CALLBACK (on_run_removed), entry);
  if (array)
    g_signal_connect_swapped (array, "slice-ended", G_CALLBACK (on_slice_ended), entry);
}

/* Places @spec at the end of the queue, without starting any job. */
static InfPlan *
plan_next_job (InfDispatcher *self, const InfJobSpec *spec, const InfJobFindings *findings)
{
  g_auto (InfJobPlanner) planner = { 0 };
  InfScheduleJob job = { .waits_for_hosts = spec->wait_for_hosts };
  g_autofree char *key = dup_sample_key (spec);

  inf_job_planner_init (&planner, self->context);
  g_autoptr (InfSchedule) schedule = begin_schedule (self, &planner);
  for (guint i = 0; i < self->entries->len; i++)
    {
      Entry *entry = self->entries->pdata[i];

      if (wants_hosts (entry))
        inf_plan_unref (place_job (self, &planner, schedule, &entry->scheduled, entry->job->spec,
                                   entry->job->findings));
    }
  job.sample = g_hash_table_lookup (self->last_samples, key);
  return place_job (self, &planner, schedule, &job, spec, findings);
}

/**
 * inf_dispatcher_plan:
 *
 * Chooses hosts for @spec without reserving them. A job that is added next gets the same hosts,
 * unless hosts come or go, or their prices or free slots change. The files of @spec have not been
 * read, so they are taken to be those of the last job with the same program and folder.
 *
 * Returns: (transfer full): the plan. If other jobs are in the way, it is an estimate that
 *   ignores them. It is then possible, but has a cause that says why the job would wait
 */
InfPlan *
inf_dispatcher_plan (InfDispatcher *dispatcher, const InfJobSpec *spec,
                     const InfJobFindings *findings)
{
  inf_host_metrics_freeze (dispatcher->metrics, g_get_monotonic_time ());
  g_autoptr (InfPlan) strict = plan_next_job (dispatcher, spec, findings);
  if (strict->code != INF_ERROR_BUSY)
    return g_steal_pointer (&strict);

  InfPlan *plan = inf_job_planner_plan (dispatcher->context, spec, findings, NULL, TRUE);
  if (inf_plan_is_possible (plan))
    plan->cause = inf_record_ref (strict->cause);
  return plan;
}

/**
 * inf_dispatcher_peers_changed:
 *
 * Runs the scheduler within a second, because gossip reported a change in the other nodes.
 */
void
inf_dispatcher_peers_changed (InfDispatcher *dispatcher)
{
  if (dispatcher->entries->len > 0)
    schedule_pass (dispatcher, dispatcher->last_pass_us + GOSSIP_PAUSE_US);
}
