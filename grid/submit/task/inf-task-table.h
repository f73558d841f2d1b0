#pragma once

#include "grid/submit/job/inf-job-store.h"
#include "grid/submit/task/inf-task-query.h"
#include "libinfinity/spec/inf-array-range.h"

/* The number of a plain job's task. */
#define INF_TASK_ONLY_INDEX 1

/**
 * InfTaskRow:
 * @position: in the array, from 0
 * @batch: the number of the batch that committed the task, or 0
 * @attempt: the array's attempt in which the task ended
 * @log_start_bytes: where its output records start in the batch's log
 * @log_end_bytes: where they end; 0 if it printed nothing
 * @host: 1 + the index in the array's hosts of the last host that got the task, or 0
 * @state: an #InfArrayTaskState
 * @stop: an #InfTaskStop. A queued task with one was running when an earlier batch was killed
 * @line: (nullable): its answer if it is done, or its error if it has failed; see #InfTaskLines.
 *   For %INF_TASK_STOP_MEMORY_LIMIT, that limit in MiB. The table or the batch's report owns it
 * @error_hash: of @line, if the task has failed
 *
 * One task. The members before @line are stored in this machine's byte order, because they are
 * never sent.
 */
typedef struct
{
  gint64 run_us;
  guint32 position;
  guint32 batch;
  guint32 log_start_bytes;
  guint32 log_end_bytes;
  guint16 attempt;
  guint16 host;
  gint16 exit_status;
  guint8 state;
  guint8 stop;
  const char *line;
  guint error_hash;
} InfTaskRow;

/**
 * InfTaskTable:
 * @rows: a task is queued until its result is accepted, or it is cancelled
 * @values: (nullable): the file or line of each task
 *
 * The tasks of an array, or a part of them. Positions in a part count from its first task.
 */
typedef struct
{
  guint n_tasks;
  InfTaskRow *rows;
  InfArrayRange range;
  const char **values;

  /*< private >*/
  InfJobStore *store;
  InfJob *job;
  GBytes *value_bytes;
  GStringChunk *lines; /* also has the values of a part */
  guint first_position;
  guint n_all_tasks;
} InfTaskTable;

void inf_task_row_set_line (InfTaskRow *row, GStringChunk *lines, const char *line);

gboolean inf_task_table_create (InfJobStore *store, const InfJob *job, GBytes *values,
                                GError **error);
InfTaskTable *inf_task_table_load (InfJobStore *store, InfJob *job, GError **error);
InfTaskTable *inf_task_table_load_part (InfJobStore *store, InfJob *job, guint first_position,
                                        guint max_tasks, guint8 *ret_states, GError **error);
void inf_task_table_free (InfTaskTable *table);

guint inf_task_table_get_index (const InfTaskTable *table, guint position);
gboolean inf_task_table_find (const InfTaskTable *table, guint index, guint *ret_position,
                              GError **error);
InfObjectId inf_task_table_hash_values (const InfTaskTable *table);
gboolean inf_task_table_is_pending (const InfTaskTable *table, guint position);
gboolean inf_task_table_commit (InfTaskTable *table, GArray *rows, InfJobCommit *outputs,
                                GError **error);

const InfTaskRow **inf_task_table_list_rows (const InfTaskTable *table);
void inf_task_table_summarize (const InfTaskTable *table, const InfTaskRow **rows,
                               InfArrayView *view);
void inf_task_table_query (const InfTaskTable *table, const InfTaskRow **rows, InfTaskQuery *query);
void inf_task_query_only (const InfJob *job, const char *last_line, InfTaskQuery *query);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTaskTable, inf_task_table_free)
