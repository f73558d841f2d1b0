#include "grid/submit/array/inf-task-table.h"

#include "common/inf-quantity.h"

#include <string.h>

/* The job store has a journal for each array. Its first record holds the files or lines. Each later
 * one holds the rows that were committed together. */

#define MAX_REASONS 100

/* Starts the journal of @job, and discards one from an interrupted release.
 * @values is as in #InfJobSnapshot. */
gboolean
inf_task_table_create (InfJobStore *store, const InfJob *job, GBytes *values, GError **error)
{
  g_autoptr (GBytes) none = g_bytes_new_static ("", 1);

  if (!inf_job_store_remove_tasks (store, job, error))
    return FALSE;
  return inf_job_store_append_tasks (store, job, values ?: none, error);
}

/* @record has a NUL-terminated value for each index from 1. Returns whether it is valid. */
static gboolean
read_values (InfTaskTable *self, GBytes *record)
{
  gsize size_bytes;
  const char *next = g_bytes_get_data (record, &size_bytes);
  const char *end = next + size_bytes;
  guint position = 0;

  self->value_bytes = g_bytes_ref (record);
  self->values = g_new (const char *, self->n_tasks);
  for (guint index = 1; position < self->n_tasks; index++)
    {
      if (next == end)
        return FALSE;
      const char *nul = memchr (next, '\0', (gsize)(end - next));
      if (!nul)
        return FALSE;
      if (index == inf_task_table_get_index (self, position))
        {
          self->values[position] = next;
          position++;
        }
      next = nul + 1;
    }
  /* Values are left over only if --array has selected some of them. */
  return next == end || self->job->spec->array;
}

static InfTaskRow
make_queued_row (guint position)
{
  return (InfTaskRow){ .position = position, .exit_status = -1, .state = INF_ARRAY_TASK_QUEUED };
}

/* Replaces rows with those in a @record of the journal. Returns whether it is valid. */
static gboolean
apply (InfTaskTable *self, GBytes *record)
{
  gsize size_bytes;
  const InfTaskRow *rows = g_bytes_get_data (record, &size_bytes);

  for (gsize i = 0; i < size_bytes / sizeof *rows; i++)
    {
      const InfTaskRow *row = &rows[i];

      if (row->position >= self->n_tasks || row->state > INF_ARRAY_TASK_CANCELLED
          || row->stop >= INF_N_TASK_STOPS)
        return FALSE;
      /* A retry of the array needs no record: it queues what did not succeed in earlier attempts.
       */
      if (row->state == INF_ARRAY_TASK_DONE || row->attempt == (guint16)self->job->attempt)
        self->rows[row->position] = *row;
      else
        self->rows[row->position] = make_queued_row (row->position);
    }
  return size_bytes % sizeof *rows == 0;
}

static gboolean
read_journal (InfTaskTable *self, const GPtrArray *journal)
{
  gboolean has_values = self->job->spec->each || self->job->spec->each_line;

  if (journal->len == 0)
    return FALSE;
  if (has_values && !read_values (self, journal->pdata[0]))
    return FALSE;
  for (guint i = 1; i < journal->len; i++)
    if (!apply (self, journal->pdata[i]))
      return FALSE;
  return TRUE;
}

/**
 * inf_task_table_load:
 * @error: #INF_ERROR_CORRUPT; an error from the job store
 *
 * Returns: (transfer full) (nullable): the tasks in the job's current attempt
 */
InfTaskTable *
inf_task_table_load (InfJobStore *store, InfJob *job, GError **error)
{
  g_autoptr (GPtrArray) journal = inf_job_store_list_tasks (store, job, error);
  if (!journal)
    return NULL;

  g_autoptr (InfTaskTable) self = g_new0 (InfTaskTable, 1);
  self->store = inf_job_store_ref (store);
  self->job = inf_record_ref (job);
  if (!inf_array_range_parse_or_all (&self->range, job->spec->array, job->findings->n_tasks, error))
    return NULL;
  self->n_tasks = self->range.indices->len;
  self->rows = g_new (InfTaskRow, self->n_tasks);
  for (guint i = 0; i < self->n_tasks; i++)
    self->rows[i] = make_queued_row (i);

  if (read_journal (self, journal))
    return g_steal_pointer (&self);
  inf_error_set (error, INF_ERROR_CORRUPT, "the task list of job %s is damaged", job->name);
  return NULL;
}

void
inf_task_table_free (InfTaskTable *table)
{
  inf_array_range_clear (&table->range);
  g_bytes_unref (table->value_bytes);
  inf_job_store_unref (table->store);
  inf_record_unref (table->job);
  g_free (table->values);
  g_free (table->rows);
  g_free (table);
}

/* Returns the number by which the user knows the task. */
guint
inf_task_table_get_index (const InfTaskTable *table, guint position)
{
  return g_array_index (table->range.indices, guint32, position);
}

static int
compare_indices (gconstpointer a, gconstpointer b)
{
  guint32 first = *(const guint32 *)a;
  guint32 second = *(const guint32 *)b;

  if (first == second)
    return 0;
  return first < second ? -1 : 1;
}

/* @error: #INF_ERROR_NOT_FOUND */
gboolean
inf_task_table_find (const InfTaskTable *table, guint index, guint *ret_position, GError **error)
{
  if (!g_array_binary_search (table->range.indices, &index, compare_indices, ret_position))
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "job %s has no task %u", table->job->name,
                          index);
  return TRUE;
}

/* Returns whether the task still needs a result. */
gboolean
inf_task_table_is_pending (const InfTaskTable *table, guint position)
{
  return table->rows[position].state == INF_ARRAY_TASK_QUEUED;
}

/**
 * inf_task_table_commit:
 * @rows: (element-type InfTaskRow): final states; their attempt is filled in
 * @error: an error from the job store
 *
 * Saves and applies all of @rows, or none.
 */
gboolean
inf_task_table_commit (InfTaskTable *table, GArray *rows, GError **error)
{
  if (rows->len == 0)
    return TRUE;
  for (guint i = 0; i < rows->len; i++)
    {
      InfTaskRow *row = &g_array_index (rows, InfTaskRow, i);

      g_assert (row->state >= INF_ARRAY_TASK_DONE);
      row->attempt = (guint16)table->job->attempt;
    }

  g_autoptr (GBytes) record = g_bytes_new (rows->data, rows->len * sizeof (InfTaskRow));
  if (!inf_job_store_append_tasks (table->store, table->job, record, error))
    return FALSE;
  return apply (table, record);
}

/* Returns: (transfer container): a pointer to each row. The caller may replace some with reports
 *   that are not committed yet, and pass the list to the next two functions */
const InfTaskRow **
inf_task_table_list_rows (const InfTaskTable *table)
{
  const InfTaskRow **rows = g_new (const InfTaskRow *, table->n_tasks);

  for (guint i = 0; i < table->n_tasks; i++)
    rows[i] = &table->rows[i];
  return rows;
}

/* Returns the state of a task as the user sees it. The queued tasks of an array that has stopped
 * will never run. */
static InfArrayTaskState
get_shown_state (const InfTaskTable *self, const InfTaskRow *row)
{
  if (row->state == INF_ARRAY_TASK_QUEUED && self->job->outcome != INF_JOB_OUTCOME_NONE)
    return INF_ARRAY_TASK_CANCELLED;
  return row->state;
}

/* @filter: the name of a state, or "" for all */
static gboolean
matches_filter (InfArrayTaskState state, const char *filter)
{
  return *filter == '\0' || g_str_equal (filter, inf_array_task_state_names[state]);
}

/* Sets all fields of @view except the time left. */
void
inf_task_table_summarize (const InfTaskTable *table, const InfTaskRow **rows, InfArrayView *view)
{
  /* Each square of the map shows the initial of the most important state in its group of tasks. */
  static const guint importance[] = { [INF_ARRAY_TASK_DONE] = 1,
                                      [INF_ARRAY_TASK_CANCELLED] = 2,
                                      [INF_ARRAY_TASK_QUEUED] = 3,
                                      [INF_ARRAY_TASK_RUNNING] = 4,
                                      [INF_ARRAY_TASK_FAILED] = 5 };
  guint8 shown_importance[INF_ARRAY_MAX_MAP_LENGTH] = { 0 };
  guint counts[INF_ARRAY_TASK_CANCELLED + 1] = { 0 };
  char *map = g_malloc0 (INF_ARRAY_MAX_MAP_LENGTH + 1);

  view->n_tasks = table->n_tasks;
  view->group_size = (table->n_tasks - 1) / INF_ARRAY_MAX_MAP_LENGTH + 1;
  for (guint i = 0; i < table->n_tasks; i++)
    {
      InfArrayTaskState state = get_shown_state (table, rows[i]);
      guint square = i / view->group_size;

      g_assert (square < INF_ARRAY_MAX_MAP_LENGTH);
      counts[state]++;
      if (importance[state] > shown_importance[square])
        {
          shown_importance[square] = importance[state];
          map[square] = inf_array_task_state_names[state][0];
        }
    }
  inf_set_string (&view->map, map);
  view->n_running = counts[INF_ARRAY_TASK_RUNNING];
  view->n_done = counts[INF_ARRAY_TASK_DONE];
  view->n_failed = counts[INF_ARRAY_TASK_FAILED];
  view->n_cancelled = counts[INF_ARRAY_TASK_CANCELLED];
}

/* Returns: (nullable): the last host that got the task */
static InfJobHost *
find_host (const InfJob *job, const InfTaskRow *row)
{
  const GPtrArray *hosts = job->run.hosts;

  return row->host > 0 && row->host <= hosts->len ? hosts->pdata[row->host - 1] : NULL;
}

/* Records the memory limit that a task has exceeded. It is the same for all tasks on its host. */
void
inf_task_table_set_memory_limit (InfTaskTable *table, const InfTaskRow *row, guint64 limit_bytes)
{
  InfJobHost *host = find_host (table->job, row);

  if (host)
    host->exceeded_memory_bytes = limit_bytes;
}

/* Records which limit of its host a task has exceeded, in the host's words. */
void
inf_task_table_set_reason (InfTaskTable *table, const InfTaskRow *row, const char *reason)
{
  g_autofree char *key = g_strdup_printf ("%u", row->position);
  InfJob *job = table->job;

  job->tasks.reasons = g_environ_unsetenv (job->tasks.reasons, key);
  if (*reason && g_strv_length (job->tasks.reasons) < MAX_REASONS)
    job->tasks.reasons = g_environ_setenv (job->tasks.reasons, key, reason, TRUE);
}

/* Returns: (transfer full) (nullable): why a failed task was stopped */
static char *
describe_stop (const InfJob *job, const InfTaskRow *row)
{
  g_autofree char *key = g_strdup_printf ("%u", row->position);
  g_autofree char *limit = inf_quantity_format_limit (job->spec->time_limit_us);

  if (row->stop == INF_TASK_STOP_TIME_LIMIT)
    return g_strdup_printf ("time limit of %s exceeded; raise it with --time-limit", limit);
  if (row->stop == INF_TASK_STOP_RESOURCE_LIMIT)
    return g_strdup (g_environ_getenv (job->tasks.reasons, key)
                         ?: "too much memory, disk space or processes; try a larger --memory");
  if (row->stop == INF_TASK_STOP_MEMORY_LIMIT)
    {
      const InfJobHost *host = find_host (job, row);
      g_autoptr (InfCause) cause = inf_cause_copy (&(InfCause){
          INF_CAUSE_OUT_OF_MEMORY, .memory_bytes = host ? host->exceeded_memory_bytes : 0,
          .other = job->name });

      return inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
    }
  if (row->stop == INF_TASK_STOP_CRASH)
    return g_strdup ("killed the task runner");
  return NULL;
}

/* Returns: (nullable): the name of the host that runs the task, or has run it */
static char *
get_host_name (const InfTaskTable *table, const InfTaskRow *row)
{
  const GPtrArray *hosts = table->job->run.hosts;

  if (row->state == INF_ARRAY_TASK_QUEUED || row->host == 0 || row->host > hosts->len)
    return NULL;
  const InfJobHost *host = hosts->pdata[row->host - 1];
  return host->name;
}

/**
 * inf_task_table_describe:
 * @state: the name of a state, or "" for all tasks
 * @ret_total: (out): the number of matching tasks
 *
 * Returns: (transfer full) (element-type InfArrayTaskView): @limit of them from @offset on
 */
GPtrArray *
inf_task_table_describe (const InfTaskTable *table, const InfTaskRow **rows, const char *state,
                         guint offset, guint limit, guint *ret_total)
{
  GPtrArray *list = inf_record_list_new ();
  guint n_matching = 0;

  for (guint i = 0; i < table->n_tasks; i++)
    {
      const InfTaskRow *row = rows[i];
      InfArrayTaskState shown = get_shown_state (table, row);

      if (!matches_filter (shown, state))
        continue;
      n_matching++;
      if (n_matching <= offset || list->len == limit)
        continue;
      g_autofree char *value = table->values ? g_utf8_make_valid (table->values[i], -1) : NULL;
      g_autofree char *reason
          = shown == INF_ARRAY_TASK_FAILED ? describe_stop (table->job, row) : NULL;
      inf_record_list_add (list, &inf_array_task_view_type,
                           &(InfArrayTaskView){
                               .index = inf_task_table_get_index (table, i),
                               .value = value,
                               .state = shown,
                               .host = get_host_name (table, row),
                               .run_us = row->run_us,
                               .exit_status = row->exit_status,
                               .reason = reason,
                           });
    }
  *ret_total = n_matching;
  return list;
}

static InfArrayTaskState
get_only_task_state (const InfJob *job)
{
  if (job->state < INF_JOB_RUNNING)
    return INF_ARRAY_TASK_QUEUED;
  if (job->state < INF_JOB_DONE)
    return INF_ARRAY_TASK_RUNNING;
  if (job->state == INF_JOB_DONE)
    return INF_ARRAY_TASK_DONE;
  if (job->state == INF_JOB_FAILED)
    return INF_ARRAY_TASK_FAILED;
  return INF_ARRAY_TASK_CANCELLED;
}

/* Like inf_task_table_describe() for a plain job, whose only task has the job's state. */
GPtrArray *
inf_task_describe_only (const InfJob *job, const char *state, guint offset, guint limit,
                        guint *ret_total)
{
  InfArrayTaskView view = { .index = INF_TASK_ONLY_INDEX,
                            .state = get_only_task_state (job),
                            .exit_status = inf_run_get_exit_code (&job->run) };
  GPtrArray *list = inf_record_list_new ();

  if (job->run.hosts->len > 0)
    {
      const InfJobHost *host = job->run.hosts->pdata[0];

      view.host = host->name;
      view.run_us = host->run_us ?: host->served_us;
    }
  if (job->state == INF_JOB_FAILED && !job->run.has_failed_exit)
    view.reason = job->reason;

  *ret_total = matches_filter (view.state, state) ? 1 : 0;
  if (offset < *ret_total && limit > 0)
    inf_record_list_add (list, &inf_array_task_view_type, &view);
  return list;
}
