#include "grid/submit/inf-release-queue.h"

#include "grid/submit/array/inf-array.h"
#include "grid/submit/inf-job-dependencies.h"
#include "grid/submit/inf-job-reader.h"
#include "grid/submit/plan/inf-job-planner.h"

struct _InfReleaseQueue
{
  InfJobQueue *owner;   /* referenced only while the reader exists */
  GQueue due;           /* InfActiveJob */
  InfJobReader *reader; /* of the first of those; or NULL */
};

InfReleaseQueue *
inf_release_queue_new (InfJobQueue *owner)
{
  InfReleaseQueue *self = g_new0 (InfReleaseQueue, 1);

  self->owner = owner;
  return self;
}

void
inf_release_queue_free (InfReleaseQueue *self)
{
  g_queue_clear_full (&self->due, g_object_unref);
  g_free (self);
}

/* Gives a held job the snapshot that has just been taken. The job itself is saved last, so a
 * restart before that only repeats the release. */
static void
finish_release (InfJobQueue *jobs, InfJobReader *reader, GError **error)
{
  InfJobStore *store = inf_job_queue_get_store (jobs);
  InfJob *job = reader->job;
  InfJobSpec *spec = reader->spec;
  const InfJobFindings *findings = reader->findings;
  bool gets_tasks = inf_array_awaits_tasks (job);

  if (!inf_job_reader_save (reader, store, job, error))
    return;
  inf_result_writer_set_inputs (inf_job_queue_get_result_writer (jobs), job->id_text,
                                g_steal_pointer (&reader->pins));
  if (gets_tasks && !inf_task_table_create (store, job, reader->task_values, error))
    return;
  /* The user may have extended the job meanwhile. */
  spec->time_limit_us = job->spec->time_limit_us;
  inf_job_set_spec (job, spec);
  inf_job_set_findings (job, findings);
  if (gets_tasks && !spec->has_max_cost)
    inf_job_renew_quote (job, inf_job_queue_quote (jobs, spec, findings, NULL));
  inf_job_set_avoids_submitter (
      job, inf_job_planner_should_avoid_submitter (reader->context, spec, findings));
}

static void release_next (InfReleaseQueue *self);

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfReleaseQueue *self = user_data;
  g_autoptr (InfJobQueue) owner = self->owner;
  g_autoptr (InfJobReader) reader = g_steal_pointer (&self->reader);
  g_autoptr (InfActiveJob) active = g_queue_pop_head (&self->due);
  g_autoptr (GError) error = NULL;
  bool is_read = inf_job_reader_read_finish (result, &error);

  if (inf_job_dependencies_is_held (active))
    {
      if (is_read)
        finish_release (owner, reader, &error);
      inf_job_dependencies_release (active, error);
    }
  release_next (self);
}

static void
release_next (InfReleaseQueue *self)
{
  while (!self->reader && !g_queue_is_empty (&self->due))
    {
      g_autoptr (InfActiveJob) active = g_queue_pop_head (&self->due);
      g_autoptr (GError) error = NULL;

      if (!inf_job_dependencies_is_held (active))
        continue;
      self->reader = inf_job_reader_new_for_release (inf_job_queue_get_context (self->owner),
                                                     inf_job_queue_get_store (self->owner),
                                                     active->job, &error);
      if (!self->reader)
        {
          inf_job_dependencies_release (active, error);
          continue;
        }
      g_queue_push_head (&self->due, g_steal_pointer (&active));
      g_object_ref (self->owner);
      inf_job_reader_read_async (self->reader, on_read, self);
    }
}

/* Submits the held job @active again, now that its dependencies are met. */
void
inf_release_queue_push (InfReleaseQueue *self, InfActiveJob *active)
{
  g_queue_push_tail (&self->due, g_object_ref (active));
  release_next (self);
}

/* Stops reading the files of a job that was cancelled or suspended during its release. */
void
inf_release_queue_check (InfReleaseQueue *self)
{
  if (self->reader && !inf_job_dependencies_is_held (g_queue_peek_head (&self->due)))
    inf_copy_cancel (self->reader->copy);
}
