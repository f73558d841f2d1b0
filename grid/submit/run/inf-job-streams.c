#include "grid/submit/run/inf-job-streams.h"

#include "common/inf-error.h"

G_DEFINE_FINAL_TYPE (InfJobStreams, inf_job_streams, G_TYPE_OBJECT)

static void
inf_job_streams_finalize (GObject *object)
{
  InfJobStreams *self = INF_JOB_STREAMS (object);

  g_clear_pointer (&self->log, inf_job_log_close);
  g_clear_pointer (&self->steps, inf_step_table_free);
  inf_job_streams_close_stdin (self);
  g_clear_object (&self->driver);
  inf_record_unref (self->batch);
  G_OBJECT_CLASS (inf_job_streams_parent_class)->finalize (object);
}

static void
inf_job_streams_class_init (InfJobStreamsClass *klass)
{
  g_signal_new ("line", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
  G_OBJECT_CLASS (klass)->finalize = inf_job_streams_finalize;
}

static void
inf_job_streams_init (InfJobStreams *self)
{
}

/* Returns: (transfer full): the path of the log of the job or batch @id, which may not exist */
char *
inf_job_streams_dup_log_path (const InfJobContext *context, const char *id)
{
  g_autofree char *file = g_strconcat (id, ".log", NULL);

  return g_build_filename (context->state_dir, "logs", file, NULL);
}

static void
on_line (const InfProgressLine *line, gpointer streams)
{
  g_signal_emit_by_name (streams, "line", line);
}

static void
open_log (InfJobStreams *self, const InfJobContext *context, const char *id, const InfJob *job)
{
  g_autofree char *path = inf_job_streams_dup_log_path (context, id);
  g_autofree char *dir = g_path_get_dirname (path);
  g_autoptr (GError) error = NULL;

  if (g_mkdir_with_parents (dir, 0700) != 0)
    inf_error_set_errno (&error, INF_ERROR_FAILED, "%s", dir);
  else
    self->log = inf_job_log_open (path, on_line, self, &error);
  if (!self->log)
    {
      g_warning ("cannot open the log of job %s: %s", job->name, error->message);
      return;
    }
  inf_set_string (&self->log_state->path, g_steal_pointer (&path));
  self->log_state->is_truncated |= inf_job_log_is_truncated (self->log);
}

/* @in: (nullable) (transfer full) */
InfJobStreams *
inf_job_streams_new (InfJobDriver *driver, InfJobStdin *in)
{
  InfJobStreams *self = g_object_new (INF_TYPE_JOB_STREAMS, NULL);
  InfJob *job = driver->job;

  self->driver = g_object_ref (driver);
  self->log_state = &job->log;
  self->in = in;
  if (job->spec->is_workflow)
    self->steps = inf_step_table_load (driver->job_store, job);
  open_log (self, driver->context, job->id_text, job);
  return self;
}

InfJobStreams *
inf_job_streams_new_for_batch (const InfJobContext *context, InfRun *batch)
{
  InfJobStreams *self = g_object_new (INF_TYPE_JOB_STREAMS, NULL);

  self->batch = inf_record_ref (batch);
  self->log_state = &batch->log;
  open_log (self, context, batch->id_text, batch->job);
  return self;
}

/* Tells the job's clients that the log has grown. */
void
inf_job_streams_notify_log (InfJobStreams *self)
{
  if (self->driver)
    inf_job_driver_notify (self->driver, INF_JOB_CHANGE_LOG);
}

/* Writes one line for the user between the program's output. */
void
inf_job_streams_announce (InfJobStreams *self, const char *message)
{
  if (!self->log || !self->driver)
    return;
  guint64 before_bytes = inf_job_log_get_size_bytes (self->log);
  inf_job_log_announce (self->log, message);
  /* The line must not count as the program's output when that is replayed. */
  self->log_state->start_bytes += inf_job_log_get_size_bytes (self->log) - before_bytes;
  inf_job_driver_save (self->driver, NULL);
  inf_job_streams_notify_log (self);
}

guint64
inf_job_streams_get_log_size_bytes (InfJobStreams *self)
{
  return self->log ? inf_job_log_get_size_bytes (self->log) : 0;
}

/* Returns: whether another attempt of @job would get the same standard input */
gboolean
inf_job_streams_can_repeat_stdin (InfJobStreams *self, const InfJob *job)
{
  return self->in ? !inf_job_stdin_is_consumed (self->in) : !inf_job_needs_stdin (job);
}

/* A process that writes to the pipe then gets EPIPE. */
void
inf_job_streams_close_stdin (InfJobStreams *self)
{
  g_clear_pointer (&self->in, inf_job_stdin_free);
}
