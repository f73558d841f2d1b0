#pragma once

#include "grid/runtime/mpi/inf-step-protocol.h"

/* The task runner of a batch reports on its standard output, which nothing else writes to. Each
 * record is a line that starts with the prefix. PLACE is a task's place in the list, from 0.
 * TIME is in microseconds on the job's clock.
 *
 *   start PLACE TIME          places ascend; a skipped task has no records
 *   out SIZE TIME             followed by SIZE bytes of the task's output, and a newline
 *   err SIZE TIME             likewise
 *   wrote SIZE TIME           followed by "KIND PATH", like output. KIND is F if the task has
 *                             failed, or M if a successful task wrote that file too. S says that a
 *                             successful task wrote a picture, or a file that was reported as F.
 *                             M also names a file or folder that a failed task has removed.
 *                             L names a failed task's last file, by its relative path
 *   end STATUS MICROSECONDS   the task has exited; STATUS is as in a shell
 *   timeout STATUS MICROSECONDS   likewise, after it was stopped at its time limit
 *   killed SIZE               it exceeded a limit other than memory; followed by the cause, as text
 *   oom MIB                   it exceeded the memory limit of MIB
 *   undone MICROSECONDS       it was interrupted, so the job folder is useless
 *   save                      the host is asked for a savepoint of the tasks that have ended
 *   reset                     the folder and the report are back at the last `save`, or the start
 *   done                      the job folder has the work of exactly the tasks that have ended
 *
 * A runner may be killed within a record. The next one then completes it with padding. Lines that
 * are empty or end with the padding are ignored. */

#define INF_BATCH_PREFIX "@task "
#define INF_BATCH_PADDING "~\n"
#define INF_BATCH_MAX_REASON_BYTES 256
#define INF_BATCH_MAX_OUTPUT_BYTES 65536
#define INF_BATCH_MAX_LIST_BYTES (1024 * 1024)

/* The runner's controls are one line of numbers: how many places of the list it may use, 1 if its
 * slice is over or else 0, and the places to skip. The host keeps the latest line in this FIFO. */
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
  INF_BATCH_WORD_VALUES, /* an #InfBatchValues */
  INF_BATCH_WORD_CONTROLS,
  INF_BATCH_WORD_N_TASKS,
  INF_BATCH_WORD_LIST,
} InfBatchWord;

/* What the value of each task is. */
typedef enum
{
  INF_BATCH_VALUES_PLAIN,
  INF_BATCH_VALUES_LINES,      /* a line of a file, which `sh -c {}` runs as a command */
  INF_BATCH_VALUES_PARAMETERS, /* see inf-parameter-text.c */
} InfBatchValues;

typedef enum
{
  INF_BATCH_PHASE_IDLE,
  INF_BATCH_PHASE_IN_TASK,
  INF_BATCH_PHASE_SAVING,  /* the runner waits until the host sets IDLE or UNSAVED */
  INF_BATCH_PHASE_UNSAVED, /* the savepoint has failed, so the batch must end */
  INF_BATCH_PHASE_SKIPPED, /* the runner has killed a task, and exits in order to be restarted */
  INF_BATCH_PHASE_DONE,
} InfBatchPhase;

/* The runner's standard input. Both the host and the runner map it, so it outlasts the sandbox. The
 * job can write all of it. */
typedef struct
{
  char setup[sizeof (InfStepFrameHeader) + INF_STEP_MAX_FRAME_BYTES];
  _Atomic uint32_t phase;
  uint32_t n_saved; /* the number of ended tasks at the last `save` */
  uint32_t has_failed_task;

  /* Set by the host. */
  uint32_t can_save;
  _Atomic uint32_t is_slice_ended;         /* whatever the controls say */
  char reason[INF_BATCH_MAX_REASON_BYTES]; /* why it last killed a task */
  uint32_t exceeded_memory_mib;            /* the limit, if that was for memory; otherwise 0 */

  /* Only for the next runner. */
  uint32_t place, saved_place, n_allowed;
  _Atomic uint32_t is_reporting;
  uint64_t report_bytes;
  int64_t start_us; /* on the job's clock; the host converts it for a new sandbox */
  uint8_t fates[INF_BATCH_MAX_LIST_BYTES / 2];
} InfBatchState;
