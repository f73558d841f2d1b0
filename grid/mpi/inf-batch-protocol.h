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
 *
 * A batch without the last record is discarded. */

#define INF_BATCH_PREFIX "@task "
#define INF_BATCH_MAX_OUTPUT_BYTES 65536
#define INF_BATCH_MAX_LIST_BYTES (1024 * 1024)
