#include "grid/submit/run/inf-runner.h"

#include "grid/submit/collect/inf-collector.h"
#include "grid/submit/stage/inf-software-repair.h"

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

  if (!inf_job_is_finished (self->driver->job))
    inf_job_runner_suspend (self);
  stop_staging (self);
  inf_job_program_reset (self->program);
  g_object_unref (self->extender);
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
report_not_added (InfJobRunner *self, const char *advice, gboolean is_result_wrong)
{
  inf_job_driver_handle (self->driver,
                         &(InfJobEvent){ .type = INF_JOB_EVENT_SOFTWARE_NOT_ADDED,
                                         .run_number = self->driver->run->number,
                                         .not_added.advice = advice,
                                         .not_added.is_result_wrong = is_result_wrong });
}

/* Makes the next run use the repaired software. */
static gboolean
retry (InfJobRunner *self, InfSoftwareRepair *repair, GError **error)
{
  InfJobStore *store = self->driver->job_store;
  InfJobLog *log = inf_job_program_get_log (self->program);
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
    inf_job_program_announce (self->program, changes);
  if (repair->added && keeps_files)
    inf_job_program_announce (self->program, message);
  else if (log && repair->added)
    inf_job_log_announce_retry (log, message);
  inf_job_driver_notify (self->driver, INF_JOB_CHANGE_LOG);
  inf_job_driver_handle (self->driver,
                         &(InfJobEvent){ .type = INF_JOB_EVENT_SOFTWARE_ADDED,
                                         .run_number = self->driver->run->number,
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
      inf_job_driver_handle (self->driver, &(InfJobEvent){ .type = INF_JOB_EVENT_TRANSFER_PROGRESS,
                                                           .run_number = self->driver->run->number,
                                                           .transfer.text = error->message,
                                                           .transfer.is_blocked = TRUE });
      g_timeout_add_once (SEARCH_RETRY_MS, search_software, g_object_ref (self));
      return;
    }
  g_clear_pointer (&self->search, inf_copy_watch_free);
  if (repair && !repair->snapshot)
    report_not_added (self, repair->advice, repair->is_installed);
  else if (!repair || !retry (self, repair, &error))
    {
      g_autofree char *advice = g_strconcat (self->driver->run->has_outdated_packages
                                                 ? "cannot use the upgraded packages: "
                                                 : "cannot add the missing software: ",
                                             error->message, NULL);

      report_not_added (self, advice, TRUE);
    }
}

/* Returns: (nullable): why the job cannot be retried */
static const char *
check_retry (InfJobRunner *self)
{
  if (self->driver->run->has_outdated_packages)
    return self->n_upgrades > MAX_UPGRADES_PER_LAUNCH
               ? "their files keep changing or cannot be read; verify or reinstall them"
               : NULL;
  if (!inf_retry_policy_can_add_software (self->driver->run))
    return self->driver->job->spec->is_workflow
               ? "a workflow is retried at most 20 times, and after its first minute only if it "
                 "fails"
               : "a job is retried only in its first minute, and at most ten times";
  if (!inf_job_program_can_repeat_stdin (self->program))
    return "the job cannot be retried, because its standard input cannot be read again";
  return NULL;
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

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobRunner *self = INF_JOB_RUNNER (source);
  g_autoptr (GError) error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    g_message ("%s", error->message);
  inf_job_driver_reply (self->driver, error ? INF_JOB_EVENT_SAVE_FAILED : INF_JOB_EVENT_SAVED,
                        self->driver->run->number, NULL, error);
}

/* Actions wait while the job store cannot be written. By the time they are performed, the job may
 * have been cancelled, or have chosen other hosts. */
static void
on_action (InfJobDriver *driver, const InfJobAction *action, InfJobRunner *self)
{
  switch (action->type)
    {
    case INF_JOB_ACTION_PLAN:
      inf_job_program_reset (self->program);
      stop_staging (self);
      inf_job_hosts_clear (self->hosts);
      break;
    case INF_JOB_ACTION_STAGE:
      self->staging
          = inf_input_staging_start (self->hosts, action->run_number, self->leaser->software);
      break;
    case INF_JOB_ACTION_CHECK:
      if (!inf_job_driver_is_at (driver, action->run_number, INF_JOB_CHECKING))
        break;
      inf_job_program_prepare (self->program, self->leaser->software, self->leaser->needs_mpi);
      inf_input_staging_check (self->staging, action);
      break;
    case INF_JOB_ACTION_LAUNCH:
      self->n_upgrades = 0;
      if (inf_job_driver_is_at (driver, action->run_number, INF_JOB_LAUNCHING))
        inf_job_program_launch (self->program);
      break;
    case INF_JOB_ACTION_ATTACH:
      if (inf_job_driver_is_at (driver, action->run_number, INF_JOB_RUNNING))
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
        inf_job_collector_start (self->hosts, self->checkpoints, action->run_number,
                                 action->hosts->pdata[i]);
      break;
    case INF_JOB_ACTION_FIND_SOFTWARE:
      if (driver->run->in_state.phase != INF_JOB_PHASE_FINDING_SOFTWARE)
        break;
      self->search = inf_copy_watch_new (self->hosts, "reading files");
      self->n_upgrades += driver->run->has_outdated_packages;
      search_software (g_object_ref (self));
      break;
    case INF_JOB_ACTION_SAVE:
      inf_result_writer_save (self->driver->result_writer, driver->job,
                              g_task_new (self, NULL, on_saved, NULL));
      break;
    case INF_JOB_ACTION_FINISHED:
      inf_job_program_reset (self->program);
      /* Close standard input, so that a process writing to the pipe gets EPIPE. */
      inf_job_program_close_stdin (self->program);
      stop_staging (self);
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
      || run->outcome != INF_JOB_OUTCOME_RETRY || !run->job->reason
      || inf_cause_is (run->cause, INF_CAUSE_MISSING_SOFTWARE) || run->missing[0]
      || self->logged_attempt == run->attempt)
    return;
  const char *verb = inf_cause_is (run->cause, INF_CAUSE_MOVED) ? "ended" : "failed";
  g_autofree char *message
      = g_strdup_printf ("attempt %u %s: %s", run->attempt, verb, run->job->reason);
  self->logged_attempt = run->attempt;
  inf_job_program_announce (self->program, message);
}

/* Writes a line to the log if the job has been suspended or has resumed since the last call. A job
 * with a terminal shows that there. */
void
inf_job_runner_log_suspension (InfJobRunner *self)
{
  const InfRun *run = self->driver->run;
  gboolean is_suspended = inf_run_get_suspended_host (run) || run->suspension.n_slots > 0;

  if (run->job->spec->is_attached || is_suspended == self->has_logged_suspension)
    return;
  /* Nobody knows whether the job has resumed on a silent host. */
  if (!is_suspended && run->in_state.silent_host)
    return;
  self->has_logged_suspension = is_suspended;
  g_autoptr (InfCause) cause = inf_run_describe_suspension (run, g_get_real_time ());
  g_autofree char *message = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
  if (message)
    inf_job_program_announce (self->program, message);
  else if (run->state == INF_JOB_RUNNING && !run->cause)
    inf_job_program_announce (self->program, "resumed");
}

/* Stops reading files when the job no longer needs them. */
static void
on_handled (InfJobDriver *driver, const InfJobEvent *event, InfJobRunner *self)
{
  log_failed_attempt (self);
  inf_job_runner_log_suspension (self);
  if (event->type == INF_JOB_EVENT_RETRY_REQUESTED)
    inf_job_program_announce (self->program, "retrying at the user's request");
  if (self->staging && driver->run->state != INF_JOB_STAGING)
    inf_input_staging_stop_sending (self->staging);
  if (driver->run->in_state.phase != INF_JOB_PHASE_FINDING_SOFTWARE)
    g_clear_pointer (&self->search, inf_copy_watch_free);
}

/**
 * inf_job_runner_new:
 * @driver: (transfer full): one that has not begun
 * @in: (nullable) (transfer full): the program's standard input
 *
 * Returns: (transfer full): a runner; start it with inf_job_driver_begin()
 */
InfJobRunner *
inf_job_runner_new (InfJobDriver *driver, InfJobStdin *in)
{
  InfJobRunner *self = g_object_new (INF_TYPE_JOB_RUNNER, NULL);
  g_autofree char *log_path = inf_job_runner_dup_log_path (driver->context, driver->run);

  self->driver = driver;
  self->hosts = inf_job_hosts_new (self->driver);
  self->leaser = inf_job_leaser_new (self->hosts);
  self->program = inf_job_program_new (self->hosts, log_path, in);
  self->extender = inf_job_extender_new (self->hosts, self->program);
  self->checkpoints = inf_job_checkpoints_new (self->driver);
  g_signal_connect_object (self->driver, "action", G_CALLBACK (on_action), self, 0);
  g_signal_connect_object (self->driver, "handled", G_CALLBACK (on_handled), self, 0);
  return self;
}

char *
inf_job_runner_dup_log_path (const InfJobContext *context, const InfRun *run)
{
  g_autofree char *file = g_strconcat (run->id_text, ".log", NULL);

  return g_build_filename (context->state_dir, "logs", file, NULL);
}

/* Like inf_job_driver_suspend(), but also stops reading files. */
void
inf_job_runner_suspend (InfJobRunner *self)
{
  inf_job_driver_suspend (self->driver);
  stop_staging (self);
  g_clear_pointer (&self->search, inf_copy_watch_free);
}

/**
 * inf_job_runner_find_job:
 * @runners: (element-type utf8 InfJobRunner): by job id
 *
 * Works like inf_job_store_get(), but prefers the job of a runner, which may be newer.
 */
InfJob *
inf_job_runner_find_job (GHashTable *runners, InfJobStore *store, const char *text, GError **error)
{
  g_autoptr (InfJob) stored = inf_job_store_get (store, text, error);
  InfJobRunner *runner = stored ? g_hash_table_lookup (runners, stored->id_text) : NULL;

  return runner ? inf_record_ref (inf_job_driver_sync_clock (runner->driver))
                : g_steal_pointer (&stored);
}
