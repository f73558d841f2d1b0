#pragma once

/* The task runner of a batch reports on its standard output, which nothing else writes to. Each
 * record is a line that starts with the prefix. PLACE is a task's place in the list, from 0.
 *
 *   start PLACE               places ascend; a skipped task has no records
 *   out SIZE, err SIZE        followed by SIZE bytes of the task's output, and a newline
 *   end STATUS MICROSECONDS   the task has exited; STATUS is as in a shell
 *   timeout STATUS MICROSECONDS   likewise, after it was stopped at its time limit
 *   undone MICROSECONDS       the task was interrupted, and has left no trace in the job folder
 *   done                      the job folder has the work of exactly the tasks that have ended
 *   lossy                     likewise, but it lacks inputs that an interrupted task had changed
 *
 * A batch without one of the last two records is discarded. */

#define INF_BATCH_PREFIX "@task "
#define INF_BATCH_MAX_OUTPUT_BYTES 65536
#define INF_BATCH_MAX_LIST_BYTES (1024 * 1024)

/* The runner's controls are one line of numbers: how many places of the list it may use, 1 if its
 * turn is over or else 0, and the places to skip. The host keeps the latest line in this FIFO. */
#define INF_BATCH_CONTROLS_PATH "/infinity/controls"
#define INF_BATCH_MAX_CONTROLS_BYTES 8192

#define INF_BATCH_MARK "--batch"

/* The strings before a batch's command in INF_STEP_SETUP; see #InfLaunchBatch. */
typedef enum
{
  INF_BATCH_WORD_MARK,
  INF_BATCH_WORD_ARRAY_ID,
  INF_BATCH_WORD_LIMIT_US,
  INF_BATCH_WORD_TASK_LIMIT_US,
  INF_BATCH_WORD_GRACE_US,
  INF_BATCH_WORD_HAS_LINES,
  INF_BATCH_WORD_HAS_ONE_FOLDER,
  INF_BATCH_WORD_CONTROLS,
  INF_BATCH_WORD_N_TASKS,
  INF_BATCH_WORD_LIST,
} InfBatchWord;
