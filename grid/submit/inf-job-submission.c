#include "grid/submit/inf-job-submission.h"

#include "discovery/identity/inf-owned-id.h"
#include "grid/submit/array/inf-array.h"
#include "grid/submit/inf-job-dependencies.h"
#include "grid/submit/inf-job-reader.h"
#include "grid/submit/inputs/inf-held-spec.h"
#include "grid/submit/inputs/inf-variable-choice.h"
#include "grid/submit/plan/inf-job-planner.h"
#include "libinfinity/spec/inf-job-name.h"

/* A new job, from its request until it is in the queue. */
typedef struct
{
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  InfJobReader *reader;
  guint64 quote_ucredits;
  InfJobStdin *in; /* the job's standard input, or NULL */
} Submission;

static_assert (INF_JOB_ID_SIZE_BYTES == INF_OWNED_ID_SIZE_BYTES);

static void
submission_free (gpointer data)
{
  Submission *self = data;

  g_clear_pointer (&self->reader, inf_job_reader_free);
  g_clear_pointer (&self->in, inf_job_stdin_free);
  g_free (self);
}

static char *
choose_name (InfJobQueue *jobs, const InfJobSpec *spec, GError **error)
{
  InfJobStore *store = inf_job_queue_get_store (jobs);
  g_autofree char *base = spec->name ? g_strdup (spec->name) : inf_job_spec_base_name (spec);

  /* The name of the job's result must have space for the number. */
  while (strlen (base) > INF_JOB_NAME_MAX_BYTES - strlen ("-4294967295"))
    *g_utf8_prev_char (base + strlen (base)) = '\0';
  char *name = inf_job_store_next_name (store, base, error);

  /* If the job store was recreated after corruption, a result with this name may still exist. */
  while (name && inf_result_writer_has_result (inf_job_queue_get_result_writer (jobs), name))
    inf_set_string (&name, inf_job_store_next_name (store, base, error));
  return name;
}

/* Names the job and saves it. The list of its input files (the snapshot) is written first, so
 * that a crash cannot leave a job without that list. */
static InfJob *
add_job (Submission *self, InfJobQueue *jobs, GError **error)
{
  InfJobReader *reader = self->reader;
  InfJobStore *store = inf_job_queue_get_store (jobs);
  g_autofree char *name = choose_name (jobs, reader->spec, error);

  if (!name)
    return NULL;
  inf_variable_choice_end (reader->spec);
  g_autoptr (InfJob) job = inf_job_new (self->id, name, reader->spec, g_get_real_time ());
  inf_job_set_findings (job, reader->findings);
  if (!reader->spec->has_max_cost)
    inf_job_renew_quote (job, self->quote_ucredits);
  inf_job_set_avoids_submitter (job, inf_job_planner_should_avoid_submitter (
                                         reader->context, reader->spec, reader->findings));
  bool has_tasks = inf_job_is_array (job) && !inf_array_awaits_tasks (job);
  if (!inf_job_reader_save (reader, store, job, error)
      || (has_tasks && !inf_task_table_create (store, job, reader->task_values, error))
      || !inf_job_store_put (store, job, error))
    return NULL;
  inf_result_writer_set_inputs (inf_job_queue_get_result_writer (jobs), job->id_text,
                                g_steal_pointer (&reader->pins));
  inf_job_queue_activate (jobs, job, g_steal_pointer (&self->in), INF_JOB_EVENT_SUBMITTED);
  return g_steal_pointer (&job);
}

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfJobQueue *jobs = g_task_get_source_object (task);
  Submission *self = g_task_get_task_data (task);
  GError *error = NULL;
  InfJob *job = NULL;

  if (inf_job_reader_read_finish (result, &error) && inf_job_queue_check_open (jobs, &error)
      && inf_copy_advance (self->reader->copy, 0, &error))
    job = add_job (self, jobs, &error);
  if (job)
    g_task_return_pointer (task, job, inf_record_unref);
  else
    g_task_return_error (task, error);
}

/**
 * inf_job_submit_async:
 * @spec: the job description. The caller must not use it or @findings afterwards
 * @findings: has the number of tasks, and any notice about the job script
 * @in: (nullable) (transfer full): the standard input of rank 0
 * @copy: reports the progress of copying the files, and can cancel it
 *
 * Finds the job's software and copies its programs and inputs to the store in a thread, then queues
 * the job. A job with dependencies is only checked, and keeps just its job script.
 */
void
inf_job_submit_async (InfJobQueue *jobs, InfJobSpec *spec, InfJobFindings *findings,
                      InfJobStdin *in, InfCopy *copy, GAsyncReadyCallback callback,
                      gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (jobs, NULL, callback, user_data);
  InfJobContext *context = inf_job_queue_get_context (jobs);
  Submission *self = g_new0 (Submission, 1);
  GError *error = NULL;

  g_task_set_task_data (task, self, submission_free);
  self->in = in;
  if (!inf_job_spec_validate (spec, &error) || !inf_job_queue_check_open (jobs, &error)
      || !inf_job_dependencies_resolve (inf_job_queue_get_store (jobs), spec, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  inf_owned_id_generate (inf_keypair_get_peer_id (context->keypair), self->id);
  inf_job_queue_find_predecessors (jobs, spec, findings);
  if (inf_held_spec_lists_tasks_later (spec))
    findings->n_tasks = 0;
  if (!spec->has_max_cost)
    self->quote_ucredits = inf_job_queue_quote (jobs, spec, findings, NULL);
  self->reader = inf_job_reader_new (context, spec, findings, copy);
  inf_job_reader_read_async (self->reader, on_read, g_steal_pointer (&task));
}

/**
 * inf_job_submit_finish:
 * @error: #INF_ERROR_INVALID, #INF_ERROR_REFUSED, or an error from inf_job_reader_read_finish() or
 *   the job store
 *
 * Returns: (transfer full) (nullable): the job that was submitted or retried
 */
InfJob *
inf_job_submit_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
