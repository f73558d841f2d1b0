#include "grid/submit/inf-task-browser.h"

#include "common/inf-error.h"
#include "grid/submit/array/inf-array-log.h"
#include "grid/submit/array/inf-array.h"
#include "grid/submit/run/inf-log-answer.h"
#include "grid/submit/task/inf-task-pager.h"

/* The number of finished arrays that can be read at once without reloading for each page. */
#define MAX_PAGERS 4

struct _InfTaskBrowser
{
  InfJobQueue *owner;
  GQueue pagers;            /* of InfTaskPager; the first was used last */
  InfStepTable *last_steps; /* of a finished workflow, which clients read in many pages; or NULL */
};

InfTaskBrowser *
inf_task_browser_new (InfJobQueue *owner)
{
  InfTaskBrowser *self = g_new0 (InfTaskBrowser, 1);

  self->owner = owner;
  return self;
}

void
inf_task_browser_free (InfTaskBrowser *self)
{
  inf_task_browser_clear_cache (self);
  g_free (self);
}

void
inf_task_browser_clear_cache (InfTaskBrowser *self)
{
  g_queue_clear_full (&self->pagers, (GDestroyNotify)inf_task_pager_free);
  g_clear_pointer (&self->last_steps, inf_step_table_free);
}

/* The tasks of an array as the user sees them. */
typedef struct
{
  InfTaskPager *pager; /* if the job has finished; the other members are NULL then */
  InfArray *array;
  InfTaskTable *table;
  const InfTaskRow **rows;
} Tasks;

/* Returns: (transfer none) (nullable): the pager of the finished array @job, until the next call */
static InfTaskPager *
get_pager (InfTaskBrowser *self, InfJob *job, GError **error)
{
  GList *link = self->pagers.head;

  while (link && !inf_task_pager_is_of_job (link->data, job))
    link = link->next;
  InfTaskPager *pager
      = link ? link->data : inf_task_pager_new (inf_job_queue_get_store (self->owner), job, error);
  if (!pager)
    return NULL;
  g_queue_remove (&self->pagers, pager);
  g_queue_push_head (&self->pagers, pager);
  if (self->pagers.length > MAX_PAGERS)
    inf_task_pager_free (g_queue_pop_tail (&self->pagers));
  return pager;
}

static gboolean
open_tasks (InfTaskBrowser *self, InfJob *job, Tasks *tasks, GError **error)
{
  InfArray *array = inf_job_queue_lookup_array (self->owner, job);

  if (!inf_job_is_array (job))
    return inf_error_set (error, INF_ERROR_INVALID, "job %s is not an array", job->name);
  if (inf_array_awaits_tasks (job))
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "job %s has no tasks yet; it gets them after its dependencies",
                          job->name);
  if (array && inf_array_get_table (array))
    {
      tasks->array = array;
      tasks->table = inf_array_get_table (array);
      tasks->rows = inf_task_table_list_rows (tasks->table);
      inf_array_show_reports (array, tasks->rows);
      return TRUE;
    }
  tasks->pager = get_pager (self, job, error);
  return tasks->pager != NULL;
}

static const InfTaskRow *
find_task (const Tasks *tasks, guint index, GError **error)
{
  guint position;

  if (tasks->pager)
    return inf_task_pager_find (tasks->pager, index, error);
  return inf_task_table_find (tasks->table, index, &position, error) ? tasks->rows[position] : NULL;
}

static void
tasks_clear (Tasks *tasks)
{
  g_free (tasks->rows);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Tasks, tasks_clear)

/* Returns: (transfer none) (nullable): the steps of @job, if it is a workflow */
static InfStepTable *
get_steps (InfTaskBrowser *self, InfJob *job)
{
  InfActiveJob *active = inf_job_queue_lookup (self->owner, job);

  if (!job->spec->is_workflow)
    return NULL;
  if (active)
    return active->streams->steps;
  if (!self->last_steps || !inf_step_table_is_of_job (self->last_steps, job))
    {
      g_clear_pointer (&self->last_steps, inf_step_table_free);
      self->last_steps = inf_step_table_load (inf_job_queue_get_store (self->owner), job);
    }
  return self->last_steps;
}

static void
query_plain_job (InfTaskBrowser *self, const InfJob *job, InfTaskQuery *query)
{
  g_autofree char *path
      = inf_job_streams_dup_log_path (inf_job_queue_get_context (self->owner), job->id_text);
  g_autofree char *line = inf_job_get_state (job) == INF_JOB_DONE
                              ? inf_log_answer_read (path, job->log.start_bytes)
                              : NULL;

  inf_task_query_only (job, line, query);
}

/* This function and the next two fail like inf_task_table_load(). */
gboolean
inf_task_browser_query (InfTaskBrowser *self, InfJob *job, InfTaskQuery *query, GError **error)
{
  InfStepTable *steps = get_steps (self, job);
  g_auto (Tasks) tasks = {};

  if (steps)
    inf_step_table_query (steps, query);
  else if (!inf_job_is_array (job))
    query_plain_job (self, job, query);
  else if (!inf_array_awaits_tasks (job))
    {
      if (!open_tasks (self, job, &tasks, error))
        return FALSE;
      if (tasks.pager)
        return inf_task_pager_query (tasks.pager, query, error);
      inf_task_table_query (tasks.table, tasks.rows, query);
    }
  return TRUE;
}

/* See inf_array_log_read_task(). */
GBytes *
inf_task_browser_read_log (InfTaskBrowser *self, InfJob *job, guint index, guint64 offset,
                           GError **error)
{
  InfStepTable *steps = get_steps (self, job);
  g_auto (Tasks) tasks = {};

  if (steps)
    return inf_step_table_read_error (steps, index, offset, error);
  if (!inf_job_is_array (job))
    {
      g_autofree char *path
          = inf_job_streams_dup_log_path (inf_job_queue_get_context (self->owner), job->id_text);

      if (index == INF_TASK_ONLY_INDEX)
        return inf_array_log_read_whole (path, offset, error);
      inf_error_set (error, INF_ERROR_NOT_FOUND, "job %s has no task %u", job->name, index);
      return NULL;
    }
  if (!open_tasks (self, job, &tasks, error))
    return NULL;
  const InfTaskRow *row = find_task (&tasks, index, error);
  if (!row)
    return NULL;
  return inf_array_log_read_task (
      job, row, tasks.array ? inf_array_find_log (tasks.array, row) : NULL, offset, error);
}

/* See inf_array_cancel_tasks(). */
gboolean
inf_task_browser_cancel (InfTaskBrowser *self, InfJob *job, const char *indices, GError **error)
{
  g_auto (Tasks) tasks = {};

  if (!open_tasks (self, job, &tasks, error))
    return FALSE;
  return tasks.array && job->stage <= INF_JOB_STAGE_ACTIVE
             ? inf_array_cancel_tasks (tasks.array, indices, error)
             : inf_error_set (error, INF_ERROR_INVALID, "job %s has finished", job->name);
}
