#include "grid/submit/job/inf-job-status.h"

#include "grid/submit/job/inf-job-private.h"

#include <string.h>

/* Adds the price and the usage of a batch's @host to the @total of its node. */
static void
add_to_total (InfJobHost *total, const InfJobHost *host)
{
  const InfJobHostStateData *usage = &host->in_state;
  InfJobHostStateData *sum = &total->in_state;

  total->price_ucredits += host->price_ucredits;
  if (usage->cpu_milli >= 0)
    sum->cpu_milli = MAX (sum->cpu_milli, 0) + MIN (usage->cpu_milli, G_MAXINT32);
  if (usage->memory_used_bytes >= 0)
    sum->memory_used_bytes
        = MAX (sum->memory_used_bytes, 0) + MIN (usage->memory_used_bytes, G_MAXINT64 >> 20);
  if (usage->network_bytes_s >= 0)
    sum->network_bytes_s = MAX (sum->network_bytes_s, 0) + usage->network_bytes_s;
}

static GPtrArray *
list_totals (const InfJob *array)
{
  GPtrArray *totals = inf_record_list_new ();

  for (guint i = 0; i < array->tasks.hosts->len; i++)
    {
      const InfJobHost *host = array->tasks.hosts->pdata[i];
      InfJobHost *total = inf_job_host_get_total (totals, host);

      total->slots = host->slots;
      total->network = host->network;
      total->run_us = array->ending.run_us;
    }
  for (guint i = 0; i < array->runs->len; i++)
    {
      const InfRun *batch = array->runs->pdata[i];

      for (guint k = 0; inf_run_uses_leases (batch) && k < batch->hosts->len; k++)
        add_to_total (inf_job_host_get_total (totals, batch->hosts->pdata[k]),
                      batch->hosts->pdata[k]);
    }
  return totals;
}

static GPtrArray *
list_hosts_of_run (const InfJob *job, guint run_number)
{
  g_autoptr (GPtrArray) all = inf_job_list_leased_hosts (job);
  GPtrArray *hosts = inf_record_list_new ();

  for (guint i = 0; i < all->len; i++)
    {
      InfJobHost *host = all->pdata[i];

      if (host->run_number == run_number)
        g_ptr_array_add (hosts, inf_record_ref (host));
    }
  return hosts;
}

/**
 * inf_job_list_hosts:
 *
 * Returns: (transfer full) (element-type InfJobHost): those of the run that a plain job has, or
 *   that has ended it. An array has one for each node that it has used, with the sums of its
 *   current batches
 */
GPtrArray *
inf_job_list_hosts (const InfJob *job)
{
  const InfRun *run = inf_job_get_run (job);

  if (inf_job_is_array (job))
    return list_totals (job);
  return list_hosts_of_run (job, run ? run->number : job->ending.run_number);
}

/* Like inf_job_list_hosts(), but lists those of the previous attempt if there are none. */
GPtrArray *
inf_job_list_last_hosts (const InfJob *job)
{
  g_autoptr (GPtrArray) hosts = inf_job_list_hosts (job);

  /* The past hosts are in the order of their runs. */
  for (guint i = job->past_hosts->len; hosts->len == 0 && i-- > 0;)
    {
      const InfJobHost *host = job->past_hosts->pdata[i];

      if (host->attempt != job->attempt)
        return list_hosts_of_run (job, host->run_number);
    }
  return g_steal_pointer (&hosts);
}

static gboolean
is_same_node (gconstpointer one, gconstpointer other)
{
  return inf_peer_id_equal (&((const InfJobHost *)one)->peer_id,
                            &((const InfJobHost *)other)->peer_id);
}

/* Like inf_job_list_hosts(), with each earlier host that was paid. Their
 * inf_job_get_spent_on_ucredits() add up to inf_job_get_spent_ucredits(). */
GPtrArray *
inf_job_list_paid_hosts (const InfJob *job)
{
  GPtrArray *hosts = inf_job_list_hosts (job);

  for (guint i = 0; i < job->past_hosts->len; i++)
    {
      InfJobHost *host = job->past_hosts->pdata[i];

      if (host->spent_ucredits > 0
          && !g_ptr_array_find_with_equal_func (hosts, host, is_same_node, NULL))
        g_ptr_array_add (hosts, inf_record_ref (host));
    }
  return hosts;
}

static guint
count_slots (const InfRun *run)
{
  guint n_slots = 0;

  for (guint i = 0; inf_run_uses_leases (run) && i < run->hosts->len; i++)
    n_slots += ((const InfJobHost *)run->hosts->pdata[i])->slots;
  return n_slots;
}

/* Returns: (transfer full) (nullable): why the job, or a part of an array, is suspended */
InfCause *
inf_job_describe_suspension (const InfJob *job, gint64 unix_us)
{
  InfCause reason;
  InfCause cause = { INF_CAUSE_SLOTS_SUSPENDED };

  if (inf_job_get_run (job))
    return inf_run_describe_suspension (inf_job_get_run (job), unix_us);
  for (guint i = 0; i < job->runs->len; i++)
    {
      const InfRun *batch = job->runs->pdata[i];

      cause.requested += count_slots (batch);
      if (!inf_run_get_suspended_host (batch))
        continue;
      cause.found += count_slots (batch);
      reason = inf_run_describe_suspension_reason (batch);
      cause.first = &reason;
    }
  return cause.first ? inf_cause_copy (&cause) : NULL;
}

static void
show_progress (InfJobStatus *self, const InfRun *run)
{
  self->progress_text = inf_run_get_progress_text (run);
  self->transfer_progress = inf_run_get_transfer_progress (run);
  self->is_blocked = inf_run_is_blocked (run);
}

static void
show_block (InfJobStatus *self, const char *reason)
{
  self->progress_text = reason;
  self->transfer_progress = -1;
  self->is_blocked = TRUE;
}

/* A plain job has the status of its @run. */
static void
show_run (InfJobStatus *self, const InfRun *run, gint64 unix_us)
{
  gint64 began_unix_us = run->state_times[INF_JOB_RUNNING].began_unix_us;

  inf_state_times_add_run (self->state_times, run->state_times);
  self->outcome = run->outcome;
  self->program = run->program;
  inf_notices_add_all (self->notices, run->notices);
  show_progress (self, run);
  self->suspended_us = run->suspension.total_us;

  if (run->state != INF_JOB_RUNNING)
    return;
  self->running_us = inf_run_get_running_us (run, unix_us);
  if (run->funded_us < inf_job_get_time_left_us (run->job))
    self->paid_until_unix_us = began_unix_us + run->funded_us + run->suspension.total_us;
}

/* Transfers and outages matter to the user of an array only while no task runs. */
static void
show_batches (InfJobStatus *self, const InfJob *array, gint64 unix_us)
{
  const InfRun *shown = NULL;

  self->running_us = MAX (unix_us - array->state_times[INF_JOB_RUNNING].began_unix_us, 0);
  for (guint i = 0; i < array->runs->len; i++)
    {
      const InfRun *batch = array->runs->pdata[i];

      if (batch->state == INF_JOB_RUNNING && !batch->in_state.status)
        return;
      if (!shown && batch->in_state.status)
        shown = batch;
    }
  if (shown)
    show_progress (self, shown);
  else if (array->cause && array->outcome == INF_JOB_OUTCOME_NONE)
    {
      self->own_text = inf_job_explain_cause (array->cause);
      show_block (self, self->own_text);
    }
}

/* Returns: (transfer full) (nullable): the job's stored cause. If its tasks have ended it, their
 *   most common error follows */
static InfCause *
describe_end (const InfJob *job)
{
  const InfArrayView *tasks = &job->tasks.counts;
  gboolean is_about_tasks = inf_cause_is (job->cause, INF_CAUSE_TASKS_FAILED)
                            || inf_cause_is (job->cause, INF_CAUSE_TOO_MANY_FAILS)
                            || inf_cause_is (job->cause, INF_CAUSE_FIRST_TASKS_FAILED);

  if (!is_about_tasks || !tasks->error)
    return inf_cause_copy (job->cause);
  g_autofree char *task = g_strdup_printf ("%s_%u", job->name, tasks->error_index);
  InfCause example = { INF_CAUSE_TASK_FAILED, .other = task, .first = tasks->error };
  InfCause cause = *job->cause;

  cause.then = &example;
  return inf_cause_copy (&cause);
}

static InfJobCondition
get_condition (const InfJobStatus *self)
{
  const InfCause *cause = self->cause;

  if (self->state >= INF_JOB_DONE)
    return INF_JOB_CONDITION_NONE;
  if (inf_cause_is (cause, INF_CAUSE_CANCELLED))
    return INF_JOB_CONDITION_CANCELLING;
  if (inf_cause_is (cause, INF_CAUSE_HOST_SILENT))
    return INF_JOB_CONDITION_UNREACHABLE;
  /* An array goes on while some of its slots do. */
  if (inf_cause_is_suspension (cause) && cause->found == cause->requested)
    return INF_JOB_CONDITION_SUSPENDED;
  return INF_JOB_CONDITION_NONE;
}

static void
show_cause (InfJobStatus *self, const InfJob *job, gint64 unix_us)
{
  const InfRun *run = inf_job_get_run (job);
  const InfJobHost *silent = run ? inf_run_get_silent_host (run) : NULL;

  /* A sleeping host is silent too. */
  self->cause = inf_job_describe_suspension (job, unix_us);
  if (!self->cause && silent)
    self->cause = inf_run_describe_silence (run, silent);
  if (!self->cause)
    self->cause = run ? inf_cause_copy (run->cause) : describe_end (job);
  self->condition = get_condition (self);
  self->reason = inf_job_explain_cause (self->cause);
  if (silent)
    self->progress_text = self->reason;
}

static InfCause *
describe_restart (const InfJob *job)
{
  InfCause *first = job->retries.restart;
  gboolean resumes = inf_job_spec_resumes (job->spec);

  if (!first || inf_job_is_finished (job))
    return NULL;
  return inf_cause_copy (
      &(InfCause){ resumes ? INF_CAUSE_RESUMES : INF_CAUSE_STARTS_AGAIN, .first = first });
}

/* Returns how long the job has run in its current or last attempt. Suspensions count only
 * for an array, whose other tasks may run on. */
static gint64
get_attempt_us (const InfJobStatus *self, const InfJob *job)
{
  const InfRun *run = inf_job_get_run (job);
  gint64 run_us = job->ending.run_us;

  if (self->state == INF_JOB_RUNNING)
    return MAX (self->running_us, 1);
  for (guint i = 0; run && i < run->hosts->len; i++)
    run_us = MAX (run_us, ((const InfJobHost *)run->hosts->pdata[i])->run_us);
  return run_us;
}

void
inf_job_status_init (InfJobStatus *self, const InfJob *job, gint64 unix_us)
{
  const InfRun *run = inf_job_get_run (job);

  *self = (InfJobStatus){
    .state = inf_job_get_state (job),
    .outcome = job->outcome,
    .program = job->ending.program,
    .hosts = inf_job_list_hosts (job),
    .notices = inf_record_list_new (),
    .resources = job->resources,
    .progress_text = job->ending.program.progress_text,
    .transfer_progress = -1,
    .restart = describe_restart (job),
    .suspended_us = job->ending.suspended_us,
  };
  memcpy (self->state_times, job->state_times, sizeof self->state_times);
  inf_notices_add_all (self->notices, job->notices);
  inf_notices_add_all (self->notices, job->delivery.notices);
  self->price_ucredits = inf_job_host_sum_prices (self->hosts);
  for (guint i = 0; i < job->runs->len; i++)
    inf_resource_use_add (&self->resources, &((const InfRun *)job->runs->pdata[i])->resources);
  if (inf_job_is_array (job))
    self->program.progress = inf_job_get_task_progress (job);

  if (run)
    show_run (self, run, unix_us);
  else if (job->stage == INF_JOB_STAGE_ACTIVE)
    show_batches (self, job, unix_us);
  if (job->blocked_reason)
    show_block (self, job->blocked_reason);
  show_cause (self, job, unix_us);
  self->elapsed_us = job->earlier_us + get_attempt_us (self, job);
}

static InfDelivery
get_delivery_state (const InfJob *job)
{
  if (inf_job_is_delivery_incomplete (job))
    return INF_DELIVERY_INCOMPLETE;
  if (job->delivery.withheld[0] || job->delivery.n_offered > 0)
    return INF_DELIVERY_WITHHELD;
  return INF_DELIVERY_COMPLETE;
}

/* Sets the members of @view that #inf_job_summary_type has. They borrow from @self and @job. */
void
inf_job_status_summarize (InfJobStatus *self, const InfJob *job, InfJobView *view)
{
  self->host_names = g_renew (char *, self->host_names, self->hosts->len + 1);
  for (guint i = 0; i < self->hosts->len; i++)
    self->host_names[i] = ((InfJobHost *)self->hosts->pdata[i])->name;
  self->host_names[self->hosts->len] = NULL;

  view->id = job->id_text;
  view->name = job->name;
  view->state = self->state;
  view->condition = self->condition;
  view->reason = self->reason;
  view->cause = self->cause;
  view->restart_cause = self->restart;
  view->progress = self->program.progress;
  view->progress_text = self->progress_text;
  view->is_blocked = self->is_blocked;
  view->hosts = self->host_names;
  view->elapsed_us = self->elapsed_us;
  view->finished_unix = job->ended_unix_us;
  view->is_array = inf_job_is_array (job);
  view->array = job->tasks.counts;
  view->workflow = job->spec->is_workflow ? self->program.workflow : (InfStepCounts){ 0 };
  view->delivery = get_delivery_state (job);
  view->awaits_answer = inf_job_awaits_answer (job);
}

void
inf_job_status_clear (InfJobStatus *self)
{
  g_free (self->host_names);
  g_free (self->reason);
  g_free (self->own_text);
  g_clear_pointer (&self->notices, g_ptr_array_unref);
  g_clear_pointer (&self->hosts, g_ptr_array_unref);
  inf_record_unref (self->cause);
  inf_record_unref (self->restart);
}
