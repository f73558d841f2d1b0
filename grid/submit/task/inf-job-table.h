#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-array-view.h"
#include "libinfinity/views/inf-sheet.h"

#define INF_JOB_TABLE_MAX_WORDS 8
#define INF_JOB_TABLE_MAX_PARAMETERS 64
#define INF_JOB_TABLE_MAX_ANSWERS 16

/**
 * InfJobTableKind:
 * @INF_JOB_TABLE_TASKS: the tasks of one job. The columns are "task", "value", the parameters,
 *   "state", the answers, "time_s", "host", and, if they are needed, "failure" and "output"
 * @INF_JOB_TABLE_JOBS: any jobs and their tasks. The columns are "name", "when", the parameters
 *   that differ, "code", "state", the answers, "time_s", "host", "job", "task", "failure" and
 *   "output"
 *
 * No two columns have the same name.
 */
typedef enum
{
  INF_JOB_TABLE_TASKS,
  INF_JOB_TABLE_JOBS,
} InfJobTableKind;

typedef struct
{
  const char *name;
  gint64 submitted_unix_us;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  bool may_have_other_code;
} InfJobTableJob;

/**
 * InfJobTable:
 *
 * Has a row for each job, task or step, with its parameters and its answers. Adding rows only
 * copies them, so that the main thread can do it. Any thread may then finish the table.
 */
typedef struct _InfJobTable InfJobTable;

InfJobTable *inf_job_table_new (InfJobTableKind kind);
void inf_job_table_free (InfJobTable *self);

void inf_job_table_begin_job (InfJobTable *self, const InfJobTableJob *job);
guint inf_job_table_add_job_row (InfJobTable *self, const InfArrayTaskView *status);
void inf_job_table_add_task (InfJobTable *self, const InfArrayTaskView *task);
void inf_job_table_set_answer (InfJobTable *self, guint row, const char *line);
guint inf_job_table_get_n_rows (const InfJobTable *self);
InfSheet *inf_job_table_finish (InfJobTable *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobTable, inf_job_table_free)
