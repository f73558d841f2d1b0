#include "grid/submit/task/inf-task-table.h"

#include "grid/submit/job/inf-job-status.h"
#include "grid/submit/task/inf-line-answers.h"
#include "grid/submit/task/inf-task-lines.h"
#include "grid/submit/task/inf-task-summary.h"
#include "libinfinity/spec/inf-array-tasks.h"

#include <string.h>

/* The job store has a journal for each array. Its first record holds the values of the tasks. Each
 * later one holds the rows that were committed together, and a NUL-terminated line for each. */

#define SAVED_ROW_BYTES G_STRUCT_OFFSET (InfTaskRow, line)

G_STATIC_ASSERT (SAVED_ROW_BYTES == 32);

/* Copies @line (nullable) into @lines, for a @row that has its final state. */
void
inf_task_row_set_line (InfTaskRow *row, GStringChunk *lines, const char *line)
{
  row->line = line && *line ? g_string_chunk_insert_const (lines, line) : NULL;
  if (row->state != INF_ARRAY_TASK_FAILED)
    return;
  /* The status and the output of a task that was stopped say nothing about the reason. */
  if (row->stop == INF_TASK_STOP_TIME_LIMIT)
    row->error_hash = 0;
  else
    row->error_hash = inf_task_line_hash_error (line) + (guint)row->exit_status;
}

/* Starts the journal of @job, and discards one from an interrupted release.
 * @values is as in #InfJobSnapshot. */
gboolean
inf_task_table_create (InfJobStore *store, const InfJob *job, GBytes *values, GError **error)
{
  g_autoptr (GBytes) none = g_bytes_new_static ("", 1);

  if (!inf_job_store_remove_tasks (store, job, error))
    return FALSE;
  return inf_job_store_append_tasks (store, job, &(InfTaskRecord){ .rows = values ?: none }, error);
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

/* Returns the state of a task as the user sees it. The queued tasks of an array that has stopped
 * will never run. */
static InfArrayTaskState
get_shown_state (const InfTaskTable *self, const InfTaskRow *row)
{
  if (row->state == INF_ARRAY_TASK_QUEUED && self->job->outcome != INF_JOB_OUTCOME_NONE)
    return INF_ARRAY_TASK_CANCELLED;
  return row->state;
}

/* Replaces rows with those in a @record of the journal. Returns whether it is valid.
 * @states: (nullable): as for inf_task_table_load_part() */
static gboolean
apply (InfTaskTable *self, const InfTaskRecord *record, guint8 *states)
{
  gsize size_bytes;
  const char *rows = g_bytes_get_data (record->rows, &size_bytes);
  gsize lines_bytes = 0;
  const char *lines = record->lines ? g_bytes_get_data (record->lines, &lines_bytes) : NULL;
  gsize line_offset = 0;

  if (size_bytes % SAVED_ROW_BYTES != 0 || (lines_bytes > 0 && lines[lines_bytes - 1] != '\0'))
    return FALSE;
  for (gsize offset = 0; offset < size_bytes; offset += SAVED_ROW_BYTES)
    {
      const char *line = line_offset < lines_bytes ? lines + line_offset : "";
      InfTaskRow row = { 0 };

      line_offset += strlen (line) + 1;
      memcpy (&row, rows + offset, SAVED_ROW_BYTES);
      if (row.position >= self->n_all_tasks || row.state > INF_ARRAY_TASK_CANCELLED
          || row.stop >= INF_N_TASK_STOPS)
        return FALSE;
      /* A retry of the array needs no record: it queues what did not succeed in earlier attempts.
       */
      gboolean is_current
          = row.state == INF_ARRAY_TASK_DONE || row.attempt == (guint16)self->job->attempt;
      if (!is_current)
        row = make_queued_row (row.position);
      if (states)
        states[row.position] = get_shown_state (self, &row);
      if (row.position < self->first_position
          || row.position - self->first_position >= self->n_tasks)
        continue;
      if (!g_utf8_validate (line, -1, NULL))
        return FALSE;
      row.position -= self->first_position;
      if (is_current)
        inf_task_row_set_line (&row, self->lines, line);
      self->rows[row.position] = row;
    }
  return TRUE;
}

static gboolean
read_journal (InfTaskTable *self, const GPtrArray *journal)
{
  gboolean has_values = inf_array_has_values (self->job->spec);

  if (journal->len == 0)
    return FALSE;
  const InfTaskRecord *first = journal->pdata[0];
  if (has_values && !read_values (self, first->rows))
    return FALSE;
  for (guint i = 1; i < journal->len; i++)
    if (!apply (self, journal->pdata[i], NULL))
      return FALSE;
  return TRUE;
}

/* Returns: (transfer full) (nullable): a table whose tasks are all queued, and have no values */
static InfTaskTable *
create_table (InfJobStore *store, InfJob *job, guint first_position, guint max_tasks,
              GError **error)
{
  g_auto (InfArrayRange) all = { 0 };

  if (!inf_array_range_parse_or_all (&all, job->spec->array, job->findings->n_tasks, error))
    return NULL;
  g_assert (first_position < all.indices->len);

  InfTaskTable *self = g_new0 (InfTaskTable, 1);
  self->store = inf_job_store_ref (store);
  self->job = inf_record_ref (job);
  self->lines = g_string_chunk_new (4096);
  self->first_position = first_position;
  self->n_all_tasks = all.indices->len;
  self->n_tasks = MIN (self->n_all_tasks - first_position, max_tasks);
  self->range = (InfArrayRange){ g_array_new (FALSE, FALSE, sizeof (guint32)), all.max_running };
  g_array_append_vals (self->range.indices, &g_array_index (all.indices, guint32, first_position),
                       self->n_tasks);
  self->rows = g_new (InfTaskRow, self->n_tasks);
  for (guint i = 0; i < self->n_tasks; i++)
    self->rows[i] = make_queued_row (i);
  return self;
}

static void
set_damaged_error (const InfJob *job, GError **error)
{
  inf_error_set (error, INF_ERROR_CORRUPT, "the task list of job %s is damaged", job->name);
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

  g_autoptr (InfTaskTable) self = create_table (store, job, 0, G_MAXUINT, error);
  if (!self)
    return NULL;
  if (read_journal (self, journal))
    return g_steal_pointer (&self);
  set_damaged_error (job, error);
  return NULL;
}

/* A pass over the journal that fills a part. */
typedef struct
{
  InfTaskTable *table;
  guint8 *states;
  guint last_index; /* of the last value that was read */
  guint n_values;   /* that the table has so far */
  gboolean is_damaged;
} Scan;

static gboolean
scan_value (const char *value, gpointer user_data)
{
  Scan *scan = user_data;
  InfTaskTable *table = scan->table;

  if (!table->values)
    return FALSE;
  scan->last_index++;
  if (scan->last_index == inf_task_table_get_index (table, scan->n_values))
    {
      table->values[scan->n_values] = g_string_chunk_insert (table->lines, value);
      scan->n_values++;
    }
  return scan->n_values < table->n_tasks;
}

static gboolean
scan_commit (const InfTaskRecord *record, gpointer user_data)
{
  Scan *scan = user_data;

  scan->is_damaged = !apply (scan->table, record, scan->states);
  return !scan->is_damaged;
}

/**
 * inf_task_table_load_part:
 * @first_position: of an existing task
 * @ret_states: (out caller-allocates) (optional): the #InfArrayTaskState that the user sees, for
 *   each task of the whole array
 *
 * Like inf_task_table_load(), for at most @max_tasks tasks. The table is only for reading.
 */
InfTaskTable *
inf_task_table_load_part (InfJobStore *store, InfJob *job, guint first_position, guint max_tasks,
                          guint8 *ret_states, GError **error)
{
  g_autoptr (InfTaskTable) self = create_table (store, job, first_position, max_tasks, error);
  Scan scan = { .table = self, .states = ret_states };

  if (!self)
    return NULL;
  if (inf_array_has_values (job->spec))
    self->values = g_new (const char *, self->n_tasks);
  /* No commit is applied yet, so any row stands for all. */
  if (ret_states)
    memset (ret_states, get_shown_state (self, &self->rows[0]), self->n_all_tasks);
  if (!inf_job_store_scan_task_values (store, job, scan_value, &scan, error)
      || !inf_job_store_scan_task_commits (store, job, scan_commit, &scan, error))
    return NULL;
  if (scan.is_damaged || (self->values && scan.n_values < self->n_tasks))
    {
      set_damaged_error (job, error);
      return NULL;
    }
  return g_steal_pointer (&self);
}

void
inf_task_table_free (InfTaskTable *table)
{
  inf_array_range_clear (&table->range);
  g_bytes_unref (table->value_bytes);
  inf_job_store_unref (table->store);
  inf_record_unref (table->job);
  g_string_chunk_free (table->lines);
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

/* Returns all zero if the tasks are only numbers. */
InfObjectId
inf_task_table_hash_values (const InfTaskTable *table)
{
  GBytes *values = table->value_bytes;
  InfObjectId id = { 0 };

  if (values)
    inf_sha256_of_data (g_bytes_get_data (values, NULL), g_bytes_get_size (values), id.bytes);
  return id;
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
 * @outputs: (nullable): what those tasks have written
 * @error: an error from the job store
 *
 * Saves and applies all of @rows and @outputs, or none.
 */
gboolean
inf_task_table_commit (InfTaskTable *table, GArray *rows, InfJobCommit *outputs, GError **error)
{
  g_autoptr (GByteArray) saved = g_byte_array_new ();
  g_autoptr (GByteArray) lines = g_byte_array_new ();

  if (rows->len == 0)
    return TRUE;
  for (guint i = 0; i < rows->len; i++)
    {
      InfTaskRow *row = &g_array_index (rows, InfTaskRow, i);
      const char *line = row->line ?: "";

      g_assert (row->state >= INF_ARRAY_TASK_DONE);
      row->attempt = (guint16)table->job->attempt;
      g_byte_array_append (saved, (const guint8 *)row, SAVED_ROW_BYTES);
      g_byte_array_append (lines, (const guint8 *)line, strlen (line) + 1);
    }

  g_autoptr (GBytes) saved_bytes = g_byte_array_free_to_bytes (g_steal_pointer (&saved));
  g_autoptr (GBytes) line_bytes = g_byte_array_free_to_bytes (g_steal_pointer (&lines));
  const InfTaskRecord record = { .rows = saved_bytes, .lines = line_bytes };
  gboolean is_saved = outputs
                          ? inf_job_store_commit (table->store, outputs, &record, error)
                          : inf_job_store_append_tasks (table->store, table->job, &record, error);
  return is_saved && apply (table, &record, NULL);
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

/* Returns: why a task has failed. It borrows from the arguments, because copying a
 *   cause would take most of the time for a table of failed tasks */
static InfCause
explain_failure (const InfJob *job, const InfTaskRow *row, InfCause **ret_because)
{
  InfCause cause = { .code = INF_CAUSE_TASK_STOPPED };

  if (row->stop == INF_TASK_STOP_NONE)
    {
      *ret_because = inf_epilogue_explain (&(InfEpilogue){ 0 }, row->exit_status, NULL, FALSE);
      cause = (InfCause){ .code = INF_CAUSE_EXITED, .status = row->exit_status };
      if (!inf_epilogue_is_crash (row->exit_status))
        inf_task_line_fill_cause (row->line, &cause);
    }
  else if (row->stop == INF_TASK_STOP_TIME_LIMIT)
    cause = (InfCause){ .code = INF_CAUSE_TIME_LIMIT,
                        .limit_us = job->spec->time_limit_us,
                        .other = job->name };
  else if (row->stop == INF_TASK_STOP_MEMORY_LIMIT)
    {
      guint64 limit_mib = MIN (g_ascii_strtoull (row->line ?: "", NULL, 10), G_MAXUINT32);

      cause = (InfCause){ .code = INF_CAUSE_OUT_OF_MEMORY,
                          .memory_bytes = limit_mib << 20,
                          .other = job->name };
    }
  else if (row->stop == INF_TASK_STOP_CRASH)
    *ret_because = inf_cause_copy (&(InfCause){ INF_CAUSE_TASK_RUNNER_KILLED });
  else
    *ret_because = inf_cause_from_host_text (row->line)
                       ?: inf_cause_copy (&(InfCause){ INF_CAUSE_OVER_SOME_LIMIT });
  cause.because = *ret_because;
  return cause;
}

/* Returns: (transfer full) (nullable): the @cause (nullable) of @row in short, for a table that
 *   also has the exit status */
static char *
format_reason (const InfTaskRow *row, const InfCause *cause)
{
  if (inf_cause_is (cause, INF_CAUSE_EXITED))
    return inf_task_line_format_reason (row->line);
  if (inf_cause_is (cause, INF_CAUSE_TASK_STOPPED))
    return inf_cause_explain (cause->because, INF_CAUSE_STYLE_MESSAGE);
  /* Only a copy has a value in every field. */
  g_autoptr (InfCause) copy = cause ? inf_cause_copy (cause) : NULL;
  return inf_cause_explain (copy, INF_CAUSE_STYLE_MESSAGE);
}

/* Sets all fields of @view except the time left and the discarded work. */
void
inf_task_table_summarize (const InfTaskTable *table, const InfTaskRow **rows, InfArrayView *view)
{
  g_autoptr (InfTaskSummary) summary = inf_task_summary_new (table->n_tasks);

  for (guint i = 0; i < table->n_tasks; i++)
    inf_task_summary_add (summary, get_shown_state (table, rows[i]), rows[i]->error_hash);
  inf_task_summary_fill (summary, view);
  if (view->n_errors == 0)
    return;
  g_autoptr (InfCause) because = NULL;
  const InfCause cause = explain_failure (table->job, rows[view->error_position], &because);
  view->error = inf_cause_copy (&cause);
  view->error_index = inf_task_table_get_index (table, view->error_position);
}

/* Returns: (nullable): the name of the host that runs the task, or has run it */
static char *
get_host_name (const InfTaskTable *table, const InfTaskRow *row)
{
  const GPtrArray *hosts = table->job->tasks.hosts;

  if (row->state == INF_ARRAY_TASK_QUEUED || row->host == 0 || row->host > hosts->len)
    return NULL;
  const InfJobHost *host = hosts->pdata[row->host - 1];
  return host->name;
}

/* @rows: from inf_task_table_list_rows() */
void
inf_task_table_query (const InfTaskTable *table, const InfTaskRow **rows, InfTaskQuery *query)
{
  guint n_skipped = inf_task_query_skip (query, table->n_tasks);

  for (guint i = n_skipped; i < table->n_tasks; i++)
    {
      const InfTaskRow *row = rows[i];
      InfArrayTaskState shown = get_shown_state (table, row);

      if (!inf_task_query_count (query, shown))
        continue;
      g_autofree char *value = table->values ? g_utf8_make_valid (table->values[i], -1) : NULL;
      g_autoptr (InfCause) because = NULL;
      InfCause failure;
      InfCause *cause = NULL;

      if (shown == INF_ARRAY_TASK_FAILED)
        {
          failure = explain_failure (table->job, row, &because);
          cause = &failure;
        }
      g_autofree char *reason = format_reason (row, cause);
      const InfArrayTaskView view = {
        .index = inf_task_table_get_index (table, i),
        .value = value,
        .state = shown,
        .host = get_host_name (table, row),
        .run_us = row->run_us,
        .exit_status = row->exit_status,
        .answer = shown == INF_ARRAY_TASK_DONE ? row->line : NULL,
        .reason = reason,
        .cause = cause,
      };
      query->func (&view, query->user_data);
      i += inf_task_query_skip (query, table->n_tasks - i - 1);
    }
}

static InfArrayTaskState
get_only_task_state (InfJobState state)
{
  if (state < INF_JOB_RUNNING)
    return INF_ARRAY_TASK_QUEUED;
  if (state < INF_JOB_DONE)
    return INF_ARRAY_TASK_RUNNING;
  if (state == INF_JOB_DONE)
    return INF_ARRAY_TASK_DONE;
  if (state == INF_JOB_FAILED)
    return INF_ARRAY_TASK_FAILED;
  return INF_ARRAY_TASK_CANCELLED;
}

/* Like inf_task_table_query() for a plain job, whose only task has the job's state.
 * @last_line: (nullable): its answer, unless it has printed an `@infinity answer` */
void
inf_task_query_only (const InfJob *job, const char *last_line, InfTaskQuery *query)
{
  g_auto (InfJobStatus) status = { 0 };

  inf_job_status_init (&status, job, g_get_real_time ());
  InfArrayTaskView view = { .index = INF_TASK_ONLY_INDEX,
                            .state = get_only_task_state (status.state),
                            .exit_status = inf_program_status_get_exit_code (&status.program) };
  if (status.hosts->len > 0)
    {
      const InfJobHost *host = status.hosts->pdata[0];

      view.host = host->name;
      view.run_us = host->run_us ?: host->served_us;
    }
  if (status.state == INF_JOB_FAILED && !job->ending.has_failed_exit)
    view.reason = status.reason;
  if (status.state == INF_JOB_FAILED)
    view.cause = job->cause;
  g_autofree char *report
      = status.program.answer
            ? inf_line_answers_from_report (status.program.answer, status.program.answer_label)
            : NULL;
  view.answer = report ? report : last_line;

  if (inf_task_query_count (query, view.state))
    query->func (&view, query->user_data);
}
