#include "grid/submit/task/inf-job-table.h"

#include "common/inf-quantity.h"
#include "common/inf-sanitize.h"
#include "grid/submit/task/inf-code-label.h"
#include "grid/submit/task/inf-column-group.h"
#include "grid/submit/task/inf-job-parameters.h"
#include "grid/submit/task/inf-line-answers.h"
#include "libinfinity/spec/inf-array-tasks.h"

#include <string.h>

#define CHUNK_BYTES 65536

/* The columns that do not depend on the rows. */
typedef enum
{
  COLUMN_NAME,
  COLUMN_WHEN,
  COLUMN_CODE,
  COLUMN_JOB,
  COLUMN_TASK,
  COLUMN_VALUE,
  COLUMN_STATE,
  COLUMN_TIME,
  COLUMN_HOST,
  COLUMN_FAILURE,
  COLUMN_OUTPUT,
  N_COLUMNS,
} Column;

static const struct
{
  const char *name;
  InfSheetRole role;
  gboolean is_only_for_jobs;
} columns[N_COLUMNS] = {
  [COLUMN_NAME] = { "name", .is_only_for_jobs = TRUE },
  [COLUMN_WHEN] = { "when", .is_only_for_jobs = TRUE },
  [COLUMN_CODE] = { "code", .is_only_for_jobs = TRUE },
  [COLUMN_JOB] = { "job", .is_only_for_jobs = TRUE },
  [COLUMN_TASK] = { "task", INF_SHEET_NUMBER },
  [COLUMN_VALUE] = { "value" },
  [COLUMN_STATE] = { "state" },
  [COLUMN_TIME] = { "time_s", INF_SHEET_NUMBER },
  [COLUMN_HOST] = { "host" },
  [COLUMN_FAILURE] = { "failure" },
  [COLUMN_OUTPUT] = { "output" },
};

typedef struct
{
  const char *name;
  const char *when;
  bool may_have_other_code;
} Job;

typedef struct
{
  guint job;
  guint index;
  gboolean is_task; /* or else the job itself */
  InfArrayTaskState state;
  gint64 run_us;
  const char *value;
  const char *host;
  const char *error;
  const char *output;
} Row;

struct _InfJobTable
{
  InfJobTableKind kind;
  GArray *jobs;
  GPtrArray *specs; /* of each job, like @findings */
  GPtrArray *findings;
  GArray *rows;
  GStringChunk *texts;
  gboolean has_errors;

  /* These are set when the table is finished. */
  GPtrArray *codes;         /* of each job */
  GHashTable *secret_names; /* whether each name of a parameter suggests a secret */
  const char **cells[N_COLUMNS];
  InfColumnGroup *parameters;
  InfColumnGroup *answers;
  gboolean has_outputs; /* that are more than bare numbers, or may have lost answers */
  InfSheet *sheet;
};

/* One row, while its cells are being set. */
typedef struct
{
  InfJobTable *table;
  guint row;
  const GArray *parameters; /* of its job, or NULL */
  char **secret_names;      /* of its sweep */
  gboolean has_one_word;
} Cursor;

InfJobTable *
inf_job_table_new (InfJobTableKind kind)
{
  InfJobTable *self = g_new0 (InfJobTable, 1);

  self->kind = kind;
  self->jobs = g_array_new (FALSE, FALSE, sizeof (Job));
  self->specs = g_ptr_array_new_with_free_func (inf_record_unref);
  self->findings = g_ptr_array_new_with_free_func (inf_record_unref);
  self->rows = g_array_new (FALSE, FALSE, sizeof (Row));
  self->texts = g_string_chunk_new (CHUNK_BYTES);
  self->secret_names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  return self;
}

void
inf_job_table_free (InfJobTable *self)
{
  g_clear_pointer (&self->sheet, inf_sheet_free);
  g_clear_pointer (&self->parameters, inf_column_group_free);
  g_clear_pointer (&self->answers, inf_column_group_free);
  g_clear_pointer (&self->codes, g_ptr_array_unref);
  for (guint i = 0; i < N_COLUMNS; i++)
    g_free (self->cells[i]);
  g_hash_table_unref (self->secret_names);
  g_array_unref (self->jobs);
  g_ptr_array_unref (self->specs);
  g_ptr_array_unref (self->findings);
  g_array_unref (self->rows);
  g_string_chunk_free (self->texts);
  g_free (self);
}

/* Returns: (transfer none): a printable copy of the untrusted @text (nullable) */
static const char *
save_text (InfJobTable *self, const char *text)
{
  if (!text || !*text)
    return "";

  g_autofree char *line = inf_sanitize_line (text, -1, G_MAXSIZE);
  return g_string_chunk_insert (self->texts, line);
}

static const char *
save_error (InfJobTable *self, const InfArrayTaskView *task)
{
  if (task->reason && *task->reason)
    return save_text (self, task->reason);
  if (task->state != INF_ARRAY_TASK_FAILED)
    return "";

  g_autofree char *status = g_strdup_printf ("exit status %d", task->exit_status);
  return save_text (self, status);
}

/* Makes the next rows those of @job. Older jobs must come first. */
void
inf_job_table_begin_job (InfJobTable *self, const InfJobTableJob *job)
{
  g_autofree char *when = inf_quantity_format_time (job->submitted_unix_us);
  const Job added
      = { save_text (self, job->name), save_text (self, when), job->may_have_other_code };

  g_array_append_val (self->jobs, added);
  g_ptr_array_add (self->specs, (gpointer)inf_job_spec_ref (job->spec));
  g_ptr_array_add (self->findings, (gpointer)inf_job_findings_ref (job->findings));
}

static void
add_row (InfJobTable *self, const InfArrayTaskView *task, gboolean is_task)
{
  g_assert (self->jobs->len > 0);
  const Row row = {
    .job = self->jobs->len - 1,
    .index = task->index,
    .is_task = is_task,
    .state = task->state,
    .run_us = task->run_us,
    .value = save_text (self, task->value),
    .host = save_text (self, task->host),
    .error = save_error (self, task),
    .output = save_text (self, task->answer),
  };

  self->has_errors |= *row.error != '\0';
  g_array_append_val (self->rows, row);
}

/* Appends a row for the job itself, and returns its number. */
guint
inf_job_table_add_job_row (InfJobTable *self, const InfArrayTaskView *status)
{
  add_row (self, status, FALSE);
  return self->rows->len - 1;
}

/* Appends a row for a task or a step. */
void
inf_job_table_add_task (InfJobTable *self, const InfArrayTaskView *task)
{
  add_row (self, task, TRUE);
}

/* Replaces the untrusted @line (nullable) that has the answers of @row. */
void
inf_job_table_set_answer (InfJobTable *self, guint row, const char *line)
{
  g_array_index (self->rows, Row, row).output = save_text (self, line);
}

guint
inf_job_table_get_n_rows (const InfJobTable *self)
{
  return self->rows->len;
}

/* Like inf_job_parameters_is_secret(), but fast enough for each task. */
static gboolean
is_secret (InfJobTable *self, const char *name, const char *text)
{
  gpointer is_suspect;

  if (!g_hash_table_lookup_extended (self->secret_names, name, NULL, &is_suspect))
    {
      is_suspect = GINT_TO_POINTER (inf_job_parameters_is_secret (name, "text"));
      g_hash_table_insert (self->secret_names, g_strdup (name), is_suspect);
    }
  return (is_suspect || strpbrk (text, "@=:")) && inf_job_parameters_is_secret (name, text);
}

static void
set_parameter (const Cursor *cursor, const char *name, const char *text)
{
  g_autofree char *safe_name = inf_sanitize_line (name, -1, G_MAXSIZE);
  g_autofree char *safe_text = inf_sanitize_line (text, -1, G_MAXSIZE);

  inf_column_group_set (cursor->table->parameters, cursor->row, safe_name, safe_text, NULL);
}

static void
set_task_parameter (const Cursor *cursor, const char *name, const char *text)
{
  InfJobTable *self = cursor->table;
  gboolean is_hidden = g_strv_contains ((const char *const *)cursor->secret_names, name)
                       || is_secret (self, name, text);

  set_parameter (cursor, name, is_hidden ? INF_JOB_PARAMETER_HIDDEN : text);
  if (is_hidden)
    self->cells[COLUMN_VALUE][cursor->row] = INF_JOB_PARAMETER_HIDDEN;
}

/* "rate=0.1" and "--rate 0.1" name their column. Other words are known by their position. */
static void
add_word (const char *name, const char *text, guint position, gpointer user_data)
{
  const Cursor *cursor = user_data;

  if (name)
    {
      set_task_parameter (cursor, name, text);
      return;
    }
  if (cursor->has_one_word)
    return;
  g_autofree char *numbered = g_strdup_printf ("value_%u", position);
  set_task_parameter (cursor, numbered, text);
}

/* Returns: (transfer full): the parts of @line between commas and spaces */
static char **
split_line (const char *line)
{
  GPtrArray *words = g_ptr_array_new ();

  for (const char *at = line; *at;)
    {
      gsize length = strcspn (at, ", ");

      g_ptr_array_add (words, g_strndup (at, length));
      at += length;
      at += strspn (at, " ");
      if (*at == ',')
        at += 1 + strspn (at + 1, " ");
    }
  g_ptr_array_add (words, NULL);
  return (char **)g_ptr_array_free (words, FALSE);
}

/* Returns: whether the value of each task is an argument such as that of --token */
static gboolean
has_secret_value (const Cursor *cursor)
{
  for (guint i = 0; cursor->parameters && i < cursor->parameters->len; i++)
    {
      const InfJobParameter *parameter = &g_array_index (cursor->parameters, InfJobParameter, i);

      if (parameter->kind == INF_JOB_PARAMETER_TEMPLATE)
        return g_str_equal (parameter->text, INF_JOB_PARAMETER_HIDDEN);
    }
  return FALSE;
}

/* Returns: whether the columns of the task now have all of its value */
static gboolean
find_task_parameters (Cursor *cursor, const InfJobSpec *spec, const Row *row)
{
  const char *const *names = inf_job_spec_get_parameter_names (spec);

  if (names[0])
    {
      g_auto (GStrv) values = inf_job_spec_dup_parameter_values (spec, row->index - 1);

      for (guint i = 0; names[i]; i++)
        set_task_parameter (cursor, names[i], values[i]);
      return TRUE;
    }
  if (spec->each_line && !has_secret_value (cursor))
    {
      g_auto (GStrv) words = split_line (row->value);

      cursor->has_one_word = words[0] && !words[1];
      inf_job_parameters_read_words (words, add_word, cursor);
      return !cursor->has_one_word || strchr (row->value, '=');
    }
  if (spec->is_workflow && cursor->table->kind == INF_JOB_TABLE_JOBS)
    set_parameter (cursor, "step", row->value);
  return FALSE;
}

static void
find_parameters (Cursor *cursor, const Row *row)
{
  const GArray *parameters = cursor->parameters;
  const InfJobSpec *spec = cursor->table->specs->pdata[row->job];
  const char *value = cursor->table->cells[COLUMN_VALUE][cursor->row];
  gboolean has_value = !row->is_task || find_task_parameters (cursor, spec, row);

  for (guint i = 0; parameters && i < parameters->len; i++)
    {
      const InfJobParameter *parameter = &g_array_index (parameters, InfJobParameter, i);

      if (parameter->kind == INF_JOB_PARAMETER_LITERAL)
        set_parameter (cursor, parameter->name, parameter->text);
      else if (!has_value)
        {
          g_autofree char *text = inf_array_expand (parameter->text, value, row->index);

          set_task_parameter (cursor, parameter->name, text);
        }
    }
}

static void
add_answer (const InfLineAnswer *answer, gpointer user_data)
{
  const Cursor *cursor = user_data;

  inf_column_group_set (cursor->table->answers, cursor->row, answer->name, answer->value,
                        answer->unit);
}

static const char *
save_seconds (InfJobTable *self, gint64 run_us)
{
  gint64 run_ms = (MAX (run_us, 0) + G_TIME_SPAN_MILLISECOND / 2) / G_TIME_SPAN_MILLISECOND;
  char text[G_ASCII_DTOSTR_BUF_SIZE];

  g_snprintf (text, sizeof text, "%" G_GINT64_FORMAT ".%03d", run_ms / 1000, (int)(run_ms % 1000));
  return g_string_chunk_insert (self->texts, text);
}

static void
set_fixed_cells (InfJobTable *self, guint position, const Row *row)
{
  const Job *job = &g_array_index (self->jobs, Job, row->job);
  gboolean has_ended = row->state == INF_ARRAY_TASK_DONE || row->state == INF_ARRAY_TASK_FAILED;
  gboolean has_index = row->is_task || self->kind == INF_JOB_TABLE_TASKS;
  char number[G_ASCII_DTOSTR_BUF_SIZE];

  g_snprintf (number, sizeof number, "%u", row->index);
  const char *index = has_index ? g_string_chunk_insert (self->texts, number) : NULL;
  g_autofree char *name = g_strjoin ("_", job->name, index, NULL);
  const char *cells[N_COLUMNS] = {
    [COLUMN_NAME] = g_string_chunk_insert (self->texts, name),
    [COLUMN_WHEN] = job->when,
    [COLUMN_CODE] = job->may_have_other_code ? "?" : self->codes->pdata[row->job],
    [COLUMN_JOB] = job->name,
    [COLUMN_TASK] = index,
    [COLUMN_VALUE] = *row->value ? row->value : index,
    [COLUMN_STATE] = inf_array_task_state_names[row->state],
    [COLUMN_TIME] = has_ended ? save_seconds (self, row->run_us) : NULL,
    [COLUMN_HOST] = row->host,
    [COLUMN_FAILURE] = row->error,
    [COLUMN_OUTPUT] = row->output,
  };

  for (guint i = 0; i < N_COLUMNS; i++)
    self->cells[i][position] = cells[i];
}

static void
find_cells (InfJobTable *self)
{
  gboolean compares_jobs = self->kind == INF_JOB_TABLE_JOBS;
  g_autoptr (GPtrArray) parameters
      = compares_jobs ? inf_job_parameters_compare (self->specs, self->findings) : NULL;
  g_auto (GStrv) secret_names = NULL;

  for (guint i = 0; i < self->rows->len; i++)
    {
      const Row *row = &g_array_index (self->rows, Row, i);

      if (i == 0 || row[-1].job != row->job)
        inf_set_strv (&secret_names,
                      inf_job_parameters_list_secret_names (self->specs->pdata[row->job]));
      Cursor cursor = { .table = self,
                        .row = i,
                        .parameters = parameters ? parameters->pdata[row->job] : NULL,
                        .secret_names = secret_names };
      set_fixed_cells (self, i, row);
      find_parameters (&cursor, row);
      self->has_outputs |= !inf_line_answers_parse (row->output, row->value, add_answer, &cursor);
    }
  /* Answers may have been dropped. */
  self->has_outputs |= inf_column_group_is_full (self->answers);
  if (compares_jobs)
    inf_column_group_remove_constant (self->parameters, INF_JOB_PARAMETER_HIDDEN);
}

static void
add_column (InfJobTable *self, Column column)
{
  inf_sheet_add_column (self->sheet, &(InfSheetColumn){ .name = columns[column].name,
                                                        .role = columns[column].role,
                                                        .cells = self->cells[column] });
}

static void
add_columns (InfJobTable *self)
{
  g_autoptr (GHashTable) taken = g_hash_table_new (g_str_hash, g_str_equal);
  gboolean compares_jobs = self->kind == INF_JOB_TABLE_JOBS;

  for (guint i = 0; i < N_COLUMNS; i++)
    if (compares_jobs ? i != COLUMN_VALUE : !columns[i].is_only_for_jobs)
      g_hash_table_add (taken, (gpointer)columns[i].name);

  add_column (self, compares_jobs ? COLUMN_NAME : COLUMN_TASK);
  add_column (self, compares_jobs ? COLUMN_WHEN : COLUMN_VALUE);
  inf_column_group_add_to_sheet (self->parameters, self->sheet, taken);
  if (compares_jobs)
    add_column (self, COLUMN_CODE);
  add_column (self, COLUMN_STATE);
  inf_column_group_add_to_sheet (self->answers, self->sheet, taken);
  add_column (self, COLUMN_TIME);
  add_column (self, COLUMN_HOST);
  if (compares_jobs)
    {
      add_column (self, COLUMN_JOB);
      add_column (self, COLUMN_TASK);
    }
  if (compares_jobs || self->has_errors)
    add_column (self, COLUMN_FAILURE);
  if (compares_jobs || self->has_outputs)
    add_column (self, COLUMN_OUTPUT);
}

static guint
get_max_parameters (const InfJobTable *self)
{
  const InfJobSpec *spec = self->kind == INF_JOB_TABLE_TASKS ? self->specs->pdata[0] : NULL;

  return spec && spec->each_line ? INF_JOB_TABLE_MAX_WORDS : INF_JOB_TABLE_MAX_PARAMETERS;
}

/**
 * inf_job_table_finish:
 *
 * Call this once, after the last row. It is slow for many rows.
 *
 * Returns: (transfer none): the columns
 */
InfSheet *
inf_job_table_finish (InfJobTable *self)
{
  guint n_rows = self->rows->len;

  for (guint i = 0; i < N_COLUMNS; i++)
    self->cells[i] = g_new0 (const char *, n_rows);
  self->codes = inf_code_label_jobs (self->findings);
  self->parameters = inf_column_group_new (INF_SHEET_PARAMETER, n_rows, get_max_parameters (self));
  self->answers = inf_column_group_new (INF_SHEET_ANSWER, n_rows, INF_JOB_TABLE_MAX_ANSWERS);
  self->sheet = inf_sheet_new (n_rows);
  find_cells (self);
  add_columns (self);
  return self->sheet;
}
