#include "grid/submit/run/inf-job-runner.h"

#include "grid/submit/collect/inf-job-collector.h"
#include "grid/submit/run/inf-funding.h"
#include "grid/submit/stage/inf-software-repair.h"
#include "libinfinity/spec/inf-time-limit.h"

#define SEARCH_RETRY_MS 2000
/* Ends the loop if a file never matches its hash, as on a failing disk. */
#define MAX_UPGRADES_PER_LAUNCH 8

G_DEFINE_FINAL_TYPE (InfJobRunner, inf_job_runner, G_TYPE_OBJECT)

static void
stop_staging (InfJobRunner *self)
{
  if (self->staging)
    inf_input_staging_stop_sending (self->staging);
  g_clear_object (&self->staging);
}

static void
inf_job_runner_finalize (GObject *object)
{
  InfJobRunner *self = INF_JOB_RUNNER (object);

  if (inf_run_is_active (self->driver->run))
    inf_job_runner_suspend (self);
  stop_staging (self);
  inf_job_program_reset (self->program);
  g_object_unref (self->streams);
  g_object_unref (self->program);
  g_object_unref (self->leaser);
  g_object_unref (self->checkpoints);
  g_object_unref (self->hosts);
  g_object_unref (self->driver);
  G_OBJECT_CLASS (inf_job_runner_parent_class)->finalize (object);
}

static void
inf_job_runner_class_init (InfJobRunnerClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_runner_finalize;
}

static void
inf_job_runner_init (InfJobRunner *self)
{
}

static void
report_not_added (InfJobRunner *self, const InfCause *cause, const char *unsent_path,
                  gboolean is_result_wrong)
{
  inf_run_driver_handle (self->driver,
                         &(InfJobEvent){ .type = INF_JOB_EVENT_SOFTWARE_NOT_ADDED,
                                         .not_added.cause = cause,
                                         .not_added.unsent_path = unsent_path,
                                         .not_added.is_result_wrong = is_result_wrong });
}

/* Makes the next run use the repaired software. */
static gboolean
retry (InfJobRunner *self, InfSoftwareRepair *repair, GError **error)
{
  InfJobStore *store = self->driver->job_store;
  InfJobLog *log = self->streams->log;
  g_autofree char *message = g_strconcat ("retrying with the missing ", repair->description, NULL);
  g_autofree char *changes = g_strconcat (
      "system packages changed after the job was submitted; using the new versions: ",
      repair->changes, NULL);
  /* A workflow knows which of its steps have failed, unless it has ignored the error. */
  gboolean keeps_files = self->driver->job->spec->is_workflow
                         && self->driver->run->outcome == INF_JOB_OUTCOME_FAILED;

  if (!inf_job_store_put_inputs (store, self->driver->run->id_text, repair->snapshot, error))
    return FALSE;
  inf_result_writer_set_inputs (self->driver->result_writer, self->driver->run->id_text,
                                g_steal_pointer (&repair->pins));
  if (repair->added && !keeps_files
      && !inf_job_store_remove_last_parts (store, self->driver->run, error))
    return FALSE;
  if (repair->changes)
    inf_job_streams_announce (self->streams, changes);
  if (repair->added && keeps_files)
    inf_job_streams_announce (self->streams, message);
  else if (log && repair->added)
    inf_job_log_announce_retry (log, message);
  inf_job_streams_notify_log (self->streams);
  inf_run_driver_handle (self->driver,
                         &(InfJobEvent){ .type = INF_JOB_EVENT_SOFTWARE_ADDED,
                                         .added.description = repair->description,
                                         .added.items = (const char *const *)repair->added });
  return TRUE;
}

static void search_software (gpointer runner);

static void
on_repaired (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobRunner) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfSoftwareRepair) repair = inf_software_repair_finish (result, &error);

  /* The search may have timed out, or the job may have been cancelled. Both end the job. */
  if (!self->search)
    return;
  if (g_error_matches (error, INF_ERROR, INF_ERROR_BUSY))
    {
      inf_run_driver_handle (self->driver, &(InfJobEvent){ .type = INF_JOB_EVENT_TRANSFER_PROGRESS,
                                                           .transfer.text = error->message,
                                                           .transfer.is_blocked = TRUE });
      g_timeout_add_once (SEARCH_RETRY_MS, search_software, g_object_ref (self));
      return;
    }
  g_clear_pointer (&self->search, inf_copy_watch_free);
  if (repair && !repair->snapshot)
    report_not_added (self, repair->cause, repair->unsent_path, repair->is_installed);
  else if (!repair || !retry (self, repair, &error))
    {
      InfCauseCode code = self->driver->run->has_outdated_packages ? INF_CAUSE_UPGRADE_FAILED
                                                                   : INF_CAUSE_ADDING_FAILED;

      report_not_added (self, &(InfCause){ code, .detail = error->message }, NULL, TRUE);
    }
}

/* Returns: why the job cannot be retried, or %INF_CAUSE_NONE */
static InfCauseCode
check_retry (InfJobRunner *self)
{
  if (self->driver->run->has_outdated_packages)
    return self->driver->job->retries.n_upgrades >= MAX_UPGRADES_PER_LAUNCH
               ? INF_CAUSE_PACKAGES_KEEP_CHANGING
               : INF_CAUSE_NONE;
  if (!inf_retry_policy_can_add_software (self->driver->run))
    return self->driver->job->spec->is_workflow ? INF_CAUSE_NO_WORKFLOW_RETRY
                                                : INF_CAUSE_NO_JOB_RETRY;
  if (!inf_job_streams_can_repeat_stdin (self->streams, self->driver->job))
    return INF_CAUSE_STDIN_CONSUMED;
  return INF_CAUSE_NONE;
}

/* @runner: (transfer full) */
static void
search_software (gpointer runner)
{
  g_autoptr (InfJobRunner) self = runner;

  if (self->search)
    inf_software_repair_async (self->driver, check_retry (self), self->search->copy, on_repaired,
                               g_object_ref (self));
}

/* Actions wait while the job store cannot be written. By the time they are performed, the run may
 * be in another state. */
static void
on_action (InfRunDriver *driver, const InfJobAction *action, InfJobRunner *self)
{
  switch (action->type)
    {
    case INF_JOB_ACTION_STAGE:
      self->staging = inf_input_staging_start (self->hosts, self->leaser->software);
      break;
    case INF_JOB_ACTION_CHECK:
      if (!inf_run_driver_is_at (driver, INF_JOB_CHECKING))
        break;
      inf_job_program_prepare (self->program, self->leaser->software, self->leaser->needs_mpi);
      inf_input_staging_check (self->staging, action);
      break;
    case INF_JOB_ACTION_LAUNCH:
      if (inf_run_driver_is_at (driver, INF_JOB_LAUNCHING))
        inf_job_program_launch (self->program);
      break;
    case INF_JOB_ACTION_ATTACH:
      if (inf_run_driver_is_at (driver, INF_JOB_RUNNING))
        inf_job_program_attach (self->program);
      break;
    case INF_JOB_ACTION_TERMINATE:
      inf_job_program_terminate (self->program, action);
      break;
    case INF_JOB_ACTION_STOP_PROGRAM:
      inf_job_program_stop (self->program);
      break;
    case INF_JOB_ACTION_COLLECT:
      for (guint i = 0; i < action->hosts->len; i++)
        inf_job_collector_start (self->hosts, self->checkpoints, action->hosts->pdata[i]);
      break;
    case INF_JOB_ACTION_FIND_SOFTWARE:
      if (driver->run->in_state.phase != INF_JOB_PHASE_FINDING_SOFTWARE)
        break;
      /* The submitter searches when the standby hands the run back. */
      if (inf_job_context_is_guest (driver->context))
        {
          inf_run_driver_reply_later (driver, INF_JOB_EVENT_SOFTWARE_NOT_ADDED, NULL, NULL);
          break;
        }
      self->search = inf_copy_watch_new (self->hosts, "reading files");
      search_software (g_object_ref (self));
      break;
    case INF_JOB_ACTION_END_RUN:
      inf_job_program_reset (self->program);
      stop_staging (self);
      inf_lease_clients_clear (self->hosts);
      break;
    default: /* the leaser's actions */
      break;
    }
}

/* A job with a terminal shows its retries there. */
static void
log_failed_attempt (InfJobRunner *self)
{
  const InfRun *run = self->driver->run;

  if (run->job->spec->is_attached || run->state != INF_JOB_SETTLING
      || run->outcome != INF_JOB_OUTCOME_RETRY || !run->cause
      || inf_cause_is (run->cause, INF_CAUSE_MISSING_SOFTWARE) || run->missing[0]
      || self->has_logged_failure)
    return;
  const char *verb = inf_cause_is (run->cause, INF_CAUSE_MOVED) ? "ended" : "failed";
  g_autofree char *reason = inf_job_explain_cause (run->cause);
  g_autofree char *message = g_strdup_printf ("attempt %u %s: %s", run->attempt, verb, reason);
  self->has_logged_failure = TRUE;
  inf_job_streams_announce (self->streams, message);
}

static void
warn_of_time_limit (InfJobRunner *self)
{
  const InfJob *job = self->driver->job;
  const InfRun *run = self->driver->run;

  if (self->warned_limit_us == job->spec->time_limit_us || run->state != INF_JOB_RUNNING
      || !inf_job_is_near_time_limit (job))
    return;
  self->warned_limit_us = job->spec->time_limit_us;
  g_autofree char *warning = inf_time_limit_format_warning (
      job->name, job->spec->time_limit_us,
      job->kept_us + inf_run_get_running_us (run, g_get_real_time ()));
  inf_job_streams_announce (self->streams, warning);
}

/* A running program causes an event at least once a second, so this needs no timer. */
static void
on_handled (InfRunDriver *driver, const InfJobEvent *event, InfJobRunner *self)
{
  log_failed_attempt (self);
  warn_of_time_limit (self);
  if (event->type == INF_JOB_EVENT_SPENT)
    inf_funding_top_up (self->hosts);

  /* Stop reading files when the run no longer needs them. */
  if (self->staging && driver->run->state != INF_JOB_STAGING)
    inf_input_staging_stop_sending (self->staging);
  if (driver->run->in_state.phase != INF_JOB_PHASE_FINDING_SOFTWARE)
    g_clear_pointer (&self->search, inf_copy_watch_free);
}

/**
 * inf_job_runner_new:
 * @driver: (transfer full): one that has not begun
 * @plan: (nullable): that of a new run
 *
 * Returns: (transfer full): a runner; start it with inf_run_driver_begin()
 */
InfJobRunner *
inf_job_runner_new (InfRunDriver *driver, InfJobStreams *streams, InfPlan *plan)
{
  InfJobRunner *self = g_object_new (INF_TYPE_JOB_RUNNER, NULL);

  self->driver = driver;
  self->hosts = inf_lease_clients_new (self->driver);
  self->leaser = inf_job_leaser_new (self->hosts, plan);
  self->program = inf_job_program_new (self->hosts, streams);
  self->streams = g_object_ref (streams);
  self->checkpoints = inf_job_checkpoints_new (self->driver);
  g_signal_connect_object (self->driver, "action", G_CALLBACK (on_action), self, 0);
  g_signal_connect_object (self->driver, "handled", G_CALLBACK (on_handled), self, 0);
  return self;
}

/* Like inf_run_driver_suspend(), but also stops reading files. */
void
inf_job_runner_suspend (InfJobRunner *self)
{
  inf_run_driver_suspend (self->driver);
  stop_staging (self);
  g_clear_pointer (&self->search, inf_copy_watch_free);
}
