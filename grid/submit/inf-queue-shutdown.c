#include "grid/submit/inf-queue-shutdown.h"

/* waiting for arrays ──▶ stopping the jobs ──all are inactive──▶ complete
 *                                │                                  ▲
 *                                └──timeout──▶ suspending the rest ─┘ */

/* How long a shutdown waits for programs to stop and outputs to download. Unfinished work
 * resumes after the restart. */
#define STOP_TIMEOUT_S 20
/* Before that, arrays get some time to start their next batches. */
#define ABSENCE_POLL_MS 250
#define MAX_ABSENCE_POLLS 40

typedef struct
{
  InfJobQueue *jobs;
  InfCauseCode because;
  GTask *task;
  guint n_polls;
  guint timer; /* limits the wait for active jobs */
} Shutdown;

static void
on_jobs_inactive (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Shutdown *self = user_data;
  g_autoptr (GTask) task = self->task;

  g_clear_handle_id (&self->timer, g_source_remove);
  g_task_return_boolean (task, TRUE);
}

static gboolean
on_timeout (gpointer user_data)
{
  Shutdown *self = user_data;
  g_autoptr (GPtrArray) list = inf_job_queue_list_active (self->jobs);

  self->timer = 0;
  for (guint i = 0; i < list->len; i++)
    inf_active_job_suspend (list->pdata[i]);
  return G_SOURCE_REMOVE;
}

static gboolean
try_to_stop (gpointer user_data)
{
  Shutdown *self = user_data;

  if (inf_job_queue_has_starting_array (self->jobs) && self->n_polls < MAX_ABSENCE_POLLS)
    {
      self->n_polls++;
      return G_SOURCE_CONTINUE;
    }
  g_autoptr (GPtrArray) list = inf_job_queue_list_active (self->jobs);
  inf_job_queue_close (self->jobs);
  for (guint i = 0; i < list->len; i++)
    inf_active_job_stop (list->pdata[i], self->because);
  self->timer = g_timeout_add_seconds (STOP_TIMEOUT_S, on_timeout, self);
  inf_job_queue_wait_async (self->jobs, NULL, on_jobs_inactive, self);
  return G_SOURCE_REMOVE;
}

/**
 * inf_queue_shutdown_async:
 * @because: why the node is stopping, for the causes of interrupted jobs
 *
 * Stops the programs that need this node, and refuses new jobs. Completes when all jobs are
 * finished or suspended, after at most half a minute.
 *
 * Jobs are not cancelled. Waiting jobs resume when the node restarts, and so do jobs that are still
 * downloading outputs, paying or saving their result.
 */
void
inf_queue_shutdown_async (InfJobQueue *jobs, InfCauseCode because, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  Shutdown *self = g_new0 (Shutdown, 1);

  self->jobs = jobs;
  self->because = because;
  self->task = g_task_new (jobs, NULL, callback, user_data);
  if (try_to_stop (self) == G_SOURCE_CONTINUE)
    g_timeout_add (ABSENCE_POLL_MS, try_to_stop, self);
}
