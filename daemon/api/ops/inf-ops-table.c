#include "daemon/api/ops/inf-ops-table.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "daemon/api/ops/inf-ops.h"
#include "daemon/node/inf-node-grid.h"
#include "grid/submit/inf-task-browser.h"
#include "grid/submit/run/inf-log-answer.h"
#include "grid/submit/task/inf-job-table.h"
#include "grid/submit/task/inf-task-lines.h"
#include "grid/submit/task/inf-task-table.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <gio/gunixfdlist.h>
#include <sys/mman.h>

/* A table is made in three steps. The first two take many turns of the main loop:
 *
 *   select the jobs  →  copy their rows  →  read answers, find columns and format, in a thread
 */

#define JOBS_PER_PAGE 50
#define TASKS_PER_PAGE 10000

/* A plain job whose answers are in its log. */
typedef struct
{
  guint row;
  char *path;
  guint64 start_bytes;
} Log;

typedef struct
{
  InfTableRequest request;
  InfJobTableKind kind;
  InfSheetFormat format;
  const char *state;        /* of the rows, or "" */
  gboolean has_subfolders;  /* whether the project has the jobs of those too */
  GHashTable *selected_ids; /* a job that is submitted between two pages shifts the others */
  GPtrArray *jobs;
  guint n_selections; /* how many of the request's jobs and patterns have been looked up */
  GPtrArray *matches; /* the names for the current pattern */
  guint next_offset;  /* in those, or else in the job store */
  guint next_job;
  guint next_task;
  InfJobTable *table;
  GArray *logs;
  GBytes *text;
} Table;

static void
clear_log (gpointer data)
{
  g_free (((Log *)data)->path);
}

static InfJobQueue *
get_queue (InfOp *op, GError **error)
{
  InfJobQueue *queue = inf_node_get_jobs (op->node);

  if (!queue)
    inf_error_set (error, INF_ERROR_REFUSED, "cannot list all jobs: the node has disconnected");
  return queue;
}

static gboolean
write_table (InfOp *op, GError **error)
{
  Table *self = op->data;

  for (guint i = 0; i < self->logs->len; i++)
    {
      const Log *log = &g_array_index (self->logs, Log, i);
      g_autofree char *line = inf_log_answer_read (log->path, log->start_bytes);

      inf_job_table_set_answer (self->table, log->row, line);
    }
  InfSheet *sheet = inf_job_table_finish (self->table);
  gboolean is_sorted = *self->request.sort && inf_job_table_get_n_rows (self->table) > 0;
  if (is_sorted && !inf_sheet_sort (sheet, self->request.sort, error))
    return FALSE;
  self->text = inf_op_own (op, inf_sheet_write (sheet, self->format, self->request.max_rows),
                           (GDestroyNotify)g_bytes_unref);
  if (!op->fds)
    return TRUE;

  gsize size_bytes;
  const void *data = g_bytes_get_data (self->text, &size_bytes);
  inf_autofd int fd = memfd_create ("table", MFD_CLOEXEC);
  if (fd < 0 || !inf_fd_pwrite_all (fd, data, size_bytes, 0))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write the table");
  if (g_unix_fd_list_append (op->fds, fd, error) < 0)
    return FALSE;
  return inf_op_set_value (op, g_variant_new_handle (0));
}

static gboolean
has_state (const Table *self, const InfArrayTaskView *task)
{
  return !*self->state || g_str_equal (self->state, inf_array_task_state_names[task->state]);
}

/* The pages have all tasks, because a task that changed its state would shift the others. */
static void
add_task (const InfArrayTaskView *task, gpointer user_data)
{
  Table *self = user_data;

  if (has_state (self, task))
    inf_job_table_add_task (self->table, task);
}

/* A job that has not succeeded has no answers. */
static void
add_job_row (const InfArrayTaskView *status, gpointer user_data)
{
  InfOp *op = user_data;
  Table *self = op->data;
  const InfJob *job = self->jobs->pdata[self->next_job];
  gboolean is_done = status->state == INF_ARRAY_TASK_DONE;
  InfArrayTaskView shown = *status;

  if (!has_state (self, status))
    return;
  /* A long answer has been cut, and must not pass for a number. */
  g_autofree char *answer = status->answer ? inf_task_line_shorten (status->answer) : NULL;
  shown.answer = is_done || self->kind == INF_JOB_TABLE_TASKS ? answer : NULL;
  Log log = { .row = inf_job_table_add_job_row (self->table, &shown),
              .start_bytes = job->log.start_bytes };
  if (!is_done || status->answer || inf_job_is_array (job))
    return;
  log.path = inf_job_streams_dup_log_path (inf_node_get_context (op->node), job->id_text);
  g_array_append_val (self->logs, log);
}

static void
add_own_row (InfOp *op, const InfJob *job)
{
  inf_task_query_only (job, NULL, &(InfTaskQuery){ "", 0, 1, add_job_row, op });
}

/* Copies the next rows of the current job, and moves on to the next job after its last one.
 * @ret_n_rows: (out): how many it has read */
static gboolean
copy_rows (InfOp *op, InfTaskBrowser *browser, guint *ret_n_rows, GError **error)
{
  Table *self = op->data;
  InfJob *job = self->jobs->pdata[self->next_job];
  gboolean compares_jobs = self->kind == INF_JOB_TABLE_JOBS;
  gboolean is_array = inf_job_is_array (job);
  gboolean has_tasks = is_array || job->spec->is_workflow;
  InfTaskQuery query = { "", self->next_task, TASKS_PER_PAGE, add_task, self };
  g_autoptr (GError) problem = NULL;

  if (self->next_task == 0)
    {
      inf_job_table_begin_job (self->table, &(InfJobTableJob){ job->name, job->submitted_unix_us,
                                                               job->spec, job->findings,
                                                               inf_job_may_have_other_code (job) });
      if (!has_tasks || (compares_jobs && !is_array))
        add_own_row (op, job);
    }
  /* One damaged job must not hide the others. */
  if (has_tasks && !inf_task_browser_query (browser, job, &query, compares_jobs ? &problem : error)
      && !compares_jobs)
    return FALSE;
  if (problem)
    inf_job_table_add_job_row (self->table, &(InfArrayTaskView){ .state = INF_ARRAY_TASK_FAILED,
                                                                 .reason = problem->message });
  else if (compares_jobs && is_array && query.n_matching == 0)
    add_own_row (op, job);

  *ret_n_rows = MIN (query.n_matching, TASKS_PER_PAGE);
  self->next_task += TASKS_PER_PAGE;
  if (self->next_task >= query.n_matching)
    {
      self->next_task = 0;
      self->next_job++;
    }
  return TRUE;
}

static gboolean
copy_page (gpointer user_data)
{
  InfOp *op = user_data;
  Table *self = op->data;
  GError *error = NULL;
  InfJobQueue *queue = get_queue (op, &error);
  guint end = MIN (self->next_job + JOBS_PER_PAGE, self->jobs->len);

  for (guint n_rows = 0; !error && self->next_job < end && n_rows < TASKS_PER_PAGE;)
    {
      guint n_copied = 0;

      copy_rows (op, inf_job_queue_get_task_browser (queue), &n_copied, &error);
      n_rows += n_copied;
    }
  if (error)
    inf_op_return (op, NULL, error);
  else if (self->next_job < self->jobs->len)
    return G_SOURCE_CONTINUE;
  else
    inf_op_run_in_thread (op, write_table, NULL);
  return G_SOURCE_REMOVE;
}

static void
add_job (Table *self, InfJob *job)
{
  if (g_hash_table_contains (self->selected_ids, job->id_text))
    return;
  g_hash_table_add (self->selected_ids, job->id_text);
  g_ptr_array_add (self->jobs, inf_record_ref (job));
}

/* A job that needs none of the project's files has only its working directory. */
static gboolean
is_in_project (const Table *self, const InfJobSpec *spec)
{
  const char *project = self->request.project;
  const char *dir = inf_job_spec_get_project_dir (spec);

  if (!*project)
    return TRUE;
  if (!spec->working_dir)
    return FALSE;
  if (g_str_equal (dir, project))
    return TRUE;
  return self->has_subfolders && inf_path_is_within (dir, project)
         && !inf_job_spec_has_input (spec, dir);
}

/* Reads the next page of the jobs that match @pattern, or else of those in the project. */
static gboolean
select_stored (Table *self, InfJobQueue *queue, const char *pattern, GError **error)
{
  InfJobStore *store = inf_job_queue_get_store (queue);
  guint offset = self->next_offset;

  if (pattern && offset == 0)
    {
      GPtrArray *matches = inf_job_store_match_names (store, pattern, error);

      if (!matches)
        return FALSE;
      g_ptr_array_set_size (self->matches, 0);
      g_ptr_array_extend_and_steal (self->matches, matches);
      if (self->matches->len == 0)
        return inf_error_set (error, INF_ERROR_NOT_FOUND, "no job matches '%s'", pattern);
    }
  g_autoptr (InfJobRows) rows
      = pattern
            ? inf_job_store_select_named (store, self->matches, offset, JOBS_PER_PAGE, error)
            : inf_job_store_select (store, INF_JOB_FILTER_ALL, offset, JOBS_PER_PAGE, NULL, error);
  if (!rows)
    return FALSE;
  guint n_rows = inf_job_rows_get_n (rows);
  for (guint i = 0; i < n_rows; i++)
    {
      g_autoptr (InfJob) job = inf_job_queue_read (queue, rows, i);

      if (job && (pattern || is_in_project (self, job->spec)))
        add_job (self, job);
    }
  gboolean has_more
      = pattern ? offset + JOBS_PER_PAGE < self->matches->len : n_rows == JOBS_PER_PAGE;
  self->next_offset = has_more ? offset + JOBS_PER_PAGE : 0;
  return TRUE;
}

static gboolean
select_next (InfOp *op, const char *text, GError **error)
{
  Table *self = op->data;
  InfJobQueue *queue = get_queue (op, error);

  if (!queue)
    return FALSE;
  if (!text || inf_job_name_is_pattern (text))
    return select_stored (self, queue, text, error);
  g_autoptr (InfJob) job = inf_job_queue_get (queue, text, error);
  if (job)
    add_job (self, job);
  return job != NULL;
}

static int
compare_ages (gconstpointer a, gconstpointer b)
{
  const InfJob *one = *(const InfJob *const *)a;
  const InfJob *other = *(const InfJob *const *)b;

  return (one->submitted_unix_us > other->submitted_unix_us)
         - (one->submitted_unix_us < other->submitted_unix_us);
}

static gboolean
select_page (gpointer user_data)
{
  InfOp *op = user_data;
  Table *self = op->data;
  const char *const *texts = self->request.jobs;
  GError *error = NULL;

  if (!select_next (op, texts ? texts[self->n_selections] : NULL, &error))
    {
      inf_op_return (op, NULL, error);
      return G_SOURCE_REMOVE;
    }
  if (self->next_offset > 0)
    return G_SOURCE_CONTINUE;
  self->n_selections++;
  if (texts && texts[self->n_selections])
    return G_SOURCE_CONTINUE;
  g_ptr_array_sort (self->jobs, compare_ages);
  inf_op_add_timeout (op, 0, copy_page);
  return G_SOURCE_REMOVE;
}

static Table *
begin_table (InfOp *op, InfJobTableKind kind, const InfTableRequest *request)
{
  Table table = {
    .request = *request,
    .kind = kind,
    .state = "",
    .jobs = inf_op_own (op, g_ptr_array_new_with_free_func (inf_record_unref),
                        (GDestroyNotify)g_ptr_array_unref),
    .matches
    = inf_op_own (op, g_ptr_array_new_with_free_func (g_free), (GDestroyNotify)g_ptr_array_unref),
    .selected_ids = inf_op_own (op, g_hash_table_new (g_str_hash, g_str_equal),
                                (GDestroyNotify)g_hash_table_unref),
    .table = inf_op_own (op, inf_job_table_new (kind), (GDestroyNotify)inf_job_table_free),
    .logs
    = inf_op_own (op, g_array_new (FALSE, FALSE, sizeof (Log)), (GDestroyNotify)g_array_unref),
  };

  g_array_set_clear_func (table.logs, clear_log);
  if (request->jobs && !request->jobs[0])
    table.request.jobs = NULL;
  return inf_op_set_data (op, &table, sizeof table);
}

static gboolean
inspect_project (InfOp *op, GError **error)
{
  Table *self = op->data;

  self->has_subfolders
      = *self->request.project && !inf_project_folder_is_general (self->request.project);
  return TRUE;
}

/* A node that is not in a grid has no jobs. */
static gboolean
start_selecting (InfOp *op, GError **error)
{
  if (inf_node_get_jobs (op->node))
    inf_op_add_timeout (op, 0, select_page);
  else
    inf_op_run_in_thread (op, write_table, NULL);
  return TRUE;
}

void
inf_ops_make_table (InfOp *op, const InfTableRequest *request, GError **error)
{
  Table *self = begin_table (op, INF_JOB_TABLE_JOBS, request);

  while (inf_sheet_format_names[self->format]
         && !g_str_equal (inf_sheet_format_names[self->format], request->format))
    self->format++;
  if (!inf_sheet_format_names[self->format])
    inf_error_set (error, INF_ERROR_INVALID, "unknown format '%s'; use csv, json or tsv",
                   request->format);
  else if (*request->project && !g_path_is_absolute (request->project))
    inf_error_set (error, INF_ERROR_INVALID, "the project '%s' is not an absolute path",
                   request->project);
  else if (!self->request.jobs || inf_view_require_grid (op->node, error))
    inf_op_run_in_thread (op, inspect_project, start_selecting);
}

/* @ret_n_rows: (out): of the whole table
 * Returns: (transfer none): the text that @op has made */
GBytes *
inf_ops_get_table (const InfOp *op, guint *ret_n_rows)
{
  const Table *self = op->data;

  *ret_n_rows = inf_job_table_get_n_rows (self->table);
  return self->text;
}

void
inf_ops_open_table (InfOp *op, const InfTableRequest *request, GError **error)
{
  op->fds = inf_op_own (op, g_unix_fd_list_new (), g_object_unref);
  inf_ops_make_table (op, request, error);
}

void
inf_ops_open_task_table (InfOp *op, const char *text, const char *state, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, error);

  if (!job || !inf_task_query_check_state (state, error))
    return;
  Table *self = begin_table (op, INF_JOB_TABLE_TASKS,
                             &(InfTableRequest){ .sort = "", .max_rows = G_MAXUINT });
  self->state = state;
  self->format = INF_SHEET_CSV;
  add_job (self, job);
  op->fds = inf_op_own (op, g_unix_fd_list_new (), g_object_unref);
  inf_op_add_timeout (op, 0, copy_page);
}
