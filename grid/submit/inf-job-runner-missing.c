#include "grid/submit/inf-job-runner-private.h"

#include "grid/software/detect/inf-learned-software.h"
#include "grid/submit/inf-software-repair.h"

/* The job runner's part in retrying a job with the software that its output reports as missing. */

typedef struct
{
  char *cache_dir;
  InfJobSpec *spec;
  char **items;
} Learning;

static void
learning_free (gpointer data)
{
  Learning *learning = data;

  g_free (learning->cache_dir);
  inf_job_spec_unref (learning->spec);
  g_strfreev (learning->items);
  g_free (learning);
}

static void
learn_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Learning *learning = task_data;
  g_autoptr (GError) error = NULL;

  if (!inf_learned_software_add (learning->cache_dir, learning->spec,
                                 (const char *const *)learning->items, &error))
    g_warning ("cannot save the list of a program's software: %s", error->message);
  g_task_return_boolean (task, TRUE);
}

/* Remembers the added software that helped: the program got past it, and no longer reports it. */
static void
learn (InfJobRunner *self, const char *const *still_missing)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (char **item = self->job->added; *item; item++)
    if (!g_strv_contains (still_missing, *item))
      g_strv_builder_add (builder, *item);

  g_auto (GStrv) items = g_strv_builder_end (builder);
  if (!*items)
    return;
  g_autoptr (GTask) task = g_task_new (NULL, NULL, NULL, NULL);
  Learning learning
      = { g_strdup (inf_software_finder_get_cache_dir (self->context->software_finder)),
          inf_job_spec_ref (self->job->spec), g_steal_pointer (&items) };
  g_task_set_task_data (task, g_memdup2 (&learning, sizeof learning), learning_free);
  g_task_run_in_thread (task, learn_in_thread);
}

/* Passes %INF_JOB_EVENT_PROGRAM_EXITED to the job, with the software that is reported missing. */
void
inf_job_runner_handle_exit (InfJobRunner *runner, const InfJobEvent *event)
{
  InfJobLog *log = inf_job_program_get_log (runner->program);
  InfJobEvent extended = *event;
  g_auto (GStrv) missing
      = log ? inf_missing_reports_list (inf_job_log_get_missing (log), event->status == 0) : NULL;

  extended.missing = (const char *const *)missing;
  if (missing && event->round == runner->job->round && runner->job->state <= INF_JOB_RUNNING)
    learn (runner, extended.missing);
  inf_job_runner_handle (runner, &extended);
}

static void
report_not_added (InfJobCall *call, const char *advice, gboolean is_result_wrong)
{
  inf_job_runner_handle (call->runner, &(InfJobEvent){ .type = INF_JOB_EVENT_SOFTWARE_NOT_ADDED,
                                                       .round = call->round,
                                                       .text = advice,
                                                       .flag = is_result_wrong });
}

/* Makes the next attempt use the extended software, and none of this attempt's output files. */
static gboolean
retry (InfJobCall *call, InfSoftwareRepair *repair, GError **error)
{
  InfJobRunner *self = call->runner;
  InfJobStore *store = self->context->job_store;
  InfJobLog *log = inf_job_program_get_log (self->program);
  g_autofree char *message = g_strdup_printf ("retrying with the missing %s", repair->description);
  g_autofree char *reason = g_strdup_printf ("the program needs the %s", repair->description);

  if (!inf_job_store_put_inputs (store, self->job->id_text, repair->snapshot, error))
    return FALSE;
  self->result_store.hold_inputs (self->job, g_steal_pointer (&repair->pins),
                                  self->result_store.user_data);
  if (!inf_job_store_remove_last_parts (store, self->job, error))
    return FALSE;
  if (log)
    inf_job_log_announce_retry (log, message);
  inf_job_notifier_add (self->notifier, INF_JOB_CHANGE_LOG);
  inf_job_runner_handle (self, &(InfJobEvent){ .type = INF_JOB_EVENT_SOFTWARE_ADDED,
                                               .round = call->round,
                                               .text = reason,
                                               .missing = (const char *const *)repair->added });
  return TRUE;
}

static void
on_repaired (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobCall *call = user_data;
  InfJobRunner *self = call->runner;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfSoftwareRepair) repair = inf_software_repair_finish (result, &error);

  /* The search may have timed out, or the job may have been cancelled. */
  if (!self->is_suspended && call->round == self->job->round && *self->job->missing)
    {
      inf_job_runner_forget_hashing (self);
      if (repair && !repair->snapshot)
        report_not_added (call, repair->advice, repair->is_installed);
      else if (!repair || !retry (call, repair, &error))
        {
          g_autofree char *advice
              = g_strconcat ("cannot add the missing software: ", error->message, NULL);

          report_not_added (call, advice, TRUE);
        }
    }
  inf_job_call_free (call);
}

/* Returns: (nullable): why the job cannot be retried */
static const char *
check_retry (InfJobRunner *self)
{
  if (!inf_job_can_add_software (self->job))
    return "a job is retried only in its first minute, and at most three times";
  if (!inf_job_program_can_repeat_stdin (self->program))
    return "the job cannot be retried, because its standard input cannot be read again";
  return NULL;
}

void
inf_job_runner_find_software (InfJobRunner *runner, const InfJobAction *action)
{
  InfJobCall *call = inf_job_call_new (runner, action->round, NULL);

  inf_job_runner_watch_hashing (runner, inf_copy_new ());
  inf_software_repair_async (runner->context, runner->job, check_retry (runner), runner->hashing,
                             on_repaired, call);
}
