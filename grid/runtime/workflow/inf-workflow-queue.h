#pragma once

#include "grid/runtime/slurm/inf-srun-options.h"
#include "grid/runtime/step/inf-step-frame.h"

#include <stdio.h>
#include <time.h>

typedef enum
{
  INF_QUEUED_PENDING,
  INF_QUEUED_RUNNING,
  INF_QUEUED_COMPLETED,
  INF_QUEUED_CANCELLED,
  INF_QUEUED_FAILED,
  INF_QUEUED_TIMEOUT,
} InfQueuedState;

/* The frames of a submission. The first two are lists of NUL-terminated strings. */
enum
{
  INF_SUBMISSION_WORDS, /* the directory of sbatch, the directives, and its arguments */
  INF_SUBMISSION_ENV,   /* in the queue, only the changes to the job's; a plain NAME is unset */
  INF_SUBMISSION_SCRIPT,
  INF_SUBMISSION_N_PARTS,
};

/* One call of sbatch. Its steps have consecutive ids. */
typedef struct
{
  const InfStepFrame *parts[INF_SUBMISSION_N_PARTS];
  InfSrunOptions options;
  unsigned id, n_steps, n_running, n_ended;
  int highest_status;
  int wait_fd; /* the connection of sbatch --wait, or -1 */
} InfSubmission;

typedef struct
{
  unsigned id, index;
  InfQueuedState state;
  int status;
  bool is_cancelled;  /* by scancel */
  bool is_unattended; /* it had not ended when the command did, so its failure is the job's */
  time_t start_unix, end_unix;
  /* The fields above are saved. */
  InfSubmission *submission;
  const char *nodes;
} InfQueuedStep;

typedef struct
{
  unsigned first_id, n_steps, n_ended, n_failed;
  int status; /* of the first unattended step that failed */
} InfQueueTotals;

bool inf_workflow_queue_open (unsigned first_id);
const InfQueueTotals *inf_workflow_queue_get_totals (void);
const InfStepFrame *inf_workflow_queue_intern (const char *data, size_t size_bytes);
InfSubmission *inf_workflow_queue_add (const InfStepFrame *const *parts, FILE *errors);
InfQueuedStep *inf_workflow_queue_get (unsigned id);
unsigned inf_workflow_queue_find (const char *text, unsigned *ret_id);
void inf_workflow_queue_offer (bool (*start) (InfQueuedStep *step));
void inf_workflow_queue_set_state (InfQueuedStep *step, InfQueuedState state);
void inf_workflow_queue_count_broken_chains (void);
void inf_workflow_queue_save (void);
void inf_workflow_queue_close (void);
