#include "grid/submit/inf-job-dependencies.h"

#include "grid/submit/stage/inf-job-handover.h"
#include "libinfinity/spec/inf-dependency.h"

#include <string.h>

/* Holds a job until the jobs in its spec's `after` have ended, adds their outputs to its snapshot,
 * and releases it. A job can only name older ones, so there are no cycles. */

#define AWAITED_KEY "awaited-jobs"

/* Returns whether @name has the form JOB_INDEX, for a job with several tasks. */
static gboolean
names_task (InfJobStore *store, const char *name)
{
  const char *end = strrchr (name, '_');
  g_autofree char *start
      = end && g_ascii_isdigit (end[1]) ? g_strndup (name, (gsize)(end - name)) : NULL;
  g_autoptr (InfJob) job = start ? inf_job_store_get (store, start, NULL) : NULL;

  return job && job->spec->n_tasks > 1;
}

/**
 * inf_job_dependencies_resolve:
 * @error: #INF_ERROR_INVALID
 *
 * Rewrites the dependencies of a new job, so that each has one condition and one full job id.
 */
gboolean
inf_job_dependencies_resolve (InfJobStore *store, InfJobSpec *spec, GError **error)
{
  g_autofree char *text = g_strjoinv (",", spec->after);

  if (!spec->after[0])
    return TRUE;
  if (spec->no_wait)
    return inf_error_set (error, INF_ERROR_INVALID, "use either --after or --no-wait");
  g_auto (GStrv) all = inf_dependency_parse (text, error);
  if (!all)
    return FALSE;
  if (g_strv_length (all) > INF_JOB_SPEC_MAX_DEPENDENCIES)
    return inf_error_set (error, INF_ERROR_INVALID, "a job can depend on at most %d jobs",
                          INF_JOB_SPEC_MAX_DEPENDENCIES);
  for (char **item = all; *item; item++)
    {
      const char *name = inf_dependency_get_job (*item);
      g_autoptr (GError) problem = NULL;
      g_autoptr (InfJob) job = inf_job_store_get (store, name, &problem);
      g_autofree char *number = job ? inf_job_id_to_slurm (job->id_text) : NULL;

      /* A number from another cluster must not pass as the prefix of an id. */
      if (job && !name[strspn (name, G_CSET_DIGITS)] && !g_str_equal (name, number))
        inf_error_set (&problem, INF_ERROR_NOT_FOUND, "no such job '%s'", name);
      if (!job && names_task (store, name))
        return inf_error_set (
            error, INF_ERROR_INVALID,
            "a dependency on one task ('%s') is not supported; name the whole array", name);
      if (problem)
        return inf_error_set (error, INF_ERROR_INVALID, "invalid dependency: %s", problem->message);
      inf_set_string (item, g_strdup_printf ("%.*s%s", (int)(name - *item), *item, job->id_text));
    }
  inf_set_strv (&spec->after, g_steal_pointer (&all));
  return TRUE;
}

static gboolean
is_held (InfJobRunner *runner)
{
  return runner->driver->job->is_held && runner->driver->job->state == INF_JOB_QUEUED
         && !runner->driver->is_suspended;
}

static void
report (InfJobRunner *runner, InfCauseCode code, const char *other, const char *detail)
{
  const InfCause cause = { code, .other = other, .detail = detail };

  inf_job_driver_handle (runner->driver,
                         &(InfJobEvent){ INF_JOB_EVENT_DEPENDENCY, .no_hosts.cause = &cause });
}

/* Fails the held job if it depends on another end of the finished job @earlier. */
static gboolean
check_end (InfJobRunner *runner, const InfJob *earlier)
{
  gboolean has_conflict
      = earlier->delivery.had_conflict
        && (earlier->delivery.has_lost_outputs || earlier->delivery.undelivered[0]);
  gboolean is_ok = earlier->state == INF_JOB_DONE && !has_conflict;

  for (char **item = runner->driver->job->spec->after; *item; item++)
    if (g_str_equal (inf_dependency_get_job (*item), earlier->id_text)
        && !inf_dependency_is_met (*item, is_ok))
      {
        report (runner, INF_CAUSE_DEPENDENCY_FAILED, earlier->name,
                is_ok                              ? "it succeeded"
                : earlier->state == INF_JOB_DONE   ? "its outputs have a conflict"
                : earlier->state == INF_JOB_FAILED ? "it failed"
                                                   : "it was cancelled");
        return FALSE;
      }
  return TRUE;
}

static void
handover_free (gpointer data)
{
  g_autofree InfJobHandover *handover = data;

  inf_record_unref (handover->spec);
  g_ptr_array_unref (handover->earlier);
  g_bytes_unref (handover->snapshot);
  inf_store_pins_free (handover->pins);
  g_ptr_array_unref (handover->warnings);
}

static void
on_handed_over (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobRunner) runner = user_data;
  InfJobHandover *handover = g_task_get_task_data (G_TASK (result));
  InfJob *job = runner->driver->job;
  g_autoptr (GError) error = NULL;

  if (!is_held (runner))
    return;
  if (!g_task_propagate_boolean (G_TASK (result), &error)
      || !inf_job_store_put_inputs (runner->driver->job_store, job->id_text, handover->snapshot,
                                    &error))
    {
      report (runner, INF_CAUSE_DEPENDENCY_FAILED, handover->current->name, error->message);
      return;
    }
  inf_result_writer_set_inputs (runner->driver->result_writer, &job->run,
                                g_steal_pointer (&handover->pins));
  for (guint i = 0; i < handover->warnings->len; i++)
    inf_job_program_announce (runner->program, handover->warnings->pdata[i]);
  inf_job_driver_handle (runner->driver, &(InfJobEvent){ INF_JOB_EVENT_DEPENDENCY });
}

static void
hand_over (InfJobRunner *runner, GPtrArray *earlier)
{
  const InfJob *job = runner->driver->job;
  const InfJobContext *context = runner->driver->context;
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_handed_over, g_object_ref (runner));
  GError *error = NULL;
  const InfJobHandover handover = {
    .spec = inf_record_ref (job->spec),
    .earlier = g_ptr_array_ref (earlier),
    .snapshot = inf_job_store_get_inputs (runner->driver->job_store, job->id_text, &error),
    .pins = inf_store_pins_new (context->store),
    .warnings = g_ptr_array_new_with_free_func (g_free),
    .current = earlier->pdata[0],
  };

  g_task_set_task_data (task, g_memdup2 (&handover, sizeof handover), handover_free);
  report (runner, INF_CAUSE_AWAITING_JOB, handover.current->name, "reading its output files");
  if (error)
    g_task_return_error (task, error);
  else
    inf_job_handover_start (context->results, context->store, task);
}

/* A job keeps its runner until its final state is on disk. */
static gboolean
has_ended (GHashTable *runners, const InfJob *job)
{
  return inf_job_is_finished (job) && !g_hash_table_contains (runners, job->id_text);
}

/* Looks up the job's dependencies and, once those have ended, theirs. */
static void
review (GHashTable *runners, InfJobRunner *runner, GPtrArray *awaited)
{
  g_autoptr (GHashTable) seen = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GPtrArray) earlier = inf_record_list_new ();
  const InfJob *job = runner->driver->job;

  for (guint i = 0; i <= earlier->len && awaited->len == 0; i++)
    {
      const InfJob *later = i == 0 ? job : earlier->pdata[i - 1];
      /* A job that never started passes nothing on, and the snapshot has what an old one left. */
      gboolean is_needed
          = i == 0 || (!later->is_held && later->ended_unix_us > job->submitted_unix_us);

      for (char **item = later->spec->after; *item; item++)
        {
          const char *id = inf_dependency_get_job (*item);
          g_autoptr (GError) error = NULL;

          if (!g_hash_table_add (seen, (char *)id))
            continue;
          g_autoptr (InfJob) found
              = inf_job_runner_find_job (runners, runner->driver->job_store, id, &error);
          if (!found && is_needed)
            report (runner, INF_CAUSE_DEPENDENCY_FAILED, id,
                    inf_error_is_not_found (error) ? "it was removed" : error->message);
          else if (found && has_ended (runners, found) && check_end (runner, found))
            g_ptr_array_add (earlier, g_steal_pointer (&found));
          else if (is_needed)
            g_ptr_array_add (awaited, g_steal_pointer (&found));
          if (!is_held (runner))
            return;
        }
    }
  if (awaited->len > 0)
    report (runner, INF_CAUSE_AWAITING_JOB, ((InfJob *)awaited->pdata[0])->name, NULL);
  else
    hand_over (runner, earlier);
}

static gboolean
is_same_job (gconstpointer a, gconstpointer b)
{
  return g_str_equal (((const InfJob *)a)->id_text, ((const InfJob *)b)->id_text);
}

/* Call this for a watched @runner whenever any job has changed. */
void
inf_job_dependencies_update (GHashTable *runners, InfJob *changed, InfJobRunner *runner)
{
  GPtrArray *awaited = g_object_get_data (G_OBJECT (runner), AWAITED_KEY);
  guint index;

  if (!awaited || !is_held (runner) || !has_ended (runners, changed)
      || !g_ptr_array_find_with_equal_func (awaited, changed, is_same_job, &index)
      || !check_end (runner, changed))
    return;
  g_ptr_array_remove_index (awaited, index);
  if (awaited->len == 0)
    review (runners, runner, awaited);
  else if (index == 0)
    report (runner, INF_CAUSE_AWAITING_JOB, ((InfJob *)awaited->pdata[0])->name, NULL);
}

/* Releases or fails the job of the started @runner when that is due, if the job is held. */
void
inf_job_dependencies_watch (GHashTable *runners, InfJobRunner *runner)
{
  if (!is_held (runner))
    return;
  GPtrArray *awaited = inf_record_list_new ();
  g_object_set_data_full (G_OBJECT (runner), AWAITED_KEY, awaited,
                          (GDestroyNotify)g_ptr_array_unref);
  review (runners, runner, awaited);
}
