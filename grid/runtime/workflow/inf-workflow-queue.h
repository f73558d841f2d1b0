#pragma once

#include "common/inf-slurm-options.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/step/inf-step-frame.h"

#include <stdio.h>
#include <time.h>

/* The values are saved. See inf-workflow-queue.c for the transitions. */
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

/* One call of sbatch. It has one step, or one for each index of its array. */
typedef struct
{
  const InfStepFrame *parts[INF_SUBMISSION_N_PARTS];
  InfSlurmOptions options;
  unsigned id; /* of its first step; the others follow without gaps */
  unsigned n_steps;
  unsigned n_running;
  unsigned n_ended;
  int highest_status;
  int wait_fd; /* the connection of sbatch --wait, or -1 */
} InfSubmission;

/* What a failed step did last, and how long before its end. */
typedef struct
{
  long long line_age_us;
  long long file_age_us;
  char file[INF_LAST_FILE_MAX_BYTES + 1]; /* may be empty */
} InfStepEnding;

typedef struct
{
  unsigned id;
  unsigned index; /* in its array, or 0 */
  InfQueuedState state;
  int status;
  bool is_cancelled;  /* by scancel; it may still be running */
  bool is_unattended; /* it had not ended when the command did, so its failure is the job's */
  time_t start_s;     /* on the job's clock in that attempt; 0 until it starts */
  time_t end_s;       /* likewise; 0 until it ends */
  /* The fields above are saved. */
  InfSubmission *submission;
  unsigned job_id;       /* its SLURM_JOB_ID, which differs from @id only in an array */
  const char *nodes;     /* the names of its hosts, if it has started in this attempt */
  long long start_us;    /* like start_s, if it has started in this attempt */
  long long run_us;      /* if it has also ended in this attempt */
  char *error_lines;     /* or the output of a success; NULL once they are reported */
  InfStepEnding *ending; /* likewise */
  bool is_reported;      /* in its current state */
  bool is_requeued;      /* by scontrol; it is still running */
  unsigned n_restarts;   /* after that, in this attempt */
  unsigned n_slots;      /* if it has started in this attempt */
  int signal;            /* that has killed its script in this attempt, or 0 */
} InfQueuedStep;

typedef struct
{
  unsigned first_id;
  unsigned n_steps;
  unsigned n_ended;
  int status; /* of the first unattended step that failed */
} InfQueueTotals;

/* Makes @step running and returns true, or returns false if it lacks slots. */
typedef bool (*InfQueueStartFunc) (InfQueuedStep *step);

bool inf_queued_step_has_ended (const InfQueuedStep *step);
const char *inf_queued_step_get_reason (const InfQueuedStep *step);
bool inf_queued_state_is_failure (InfQueuedState state);

bool inf_workflow_queue_open (unsigned first_id);
const InfQueueTotals *inf_workflow_queue_get_totals (void);
const InfStepFrame *inf_workflow_queue_intern (const char *data, size_t size_bytes);
InfSubmission *inf_workflow_queue_add (const InfStepFrame *const *parts, FILE *errors);
InfQueuedStep *inf_workflow_queue_get (unsigned id);
unsigned inf_workflow_queue_find (const char *text, unsigned *ret_id);
void inf_workflow_queue_offer (InfQueueStartFunc start);
void inf_workflow_queue_mark_running (InfQueuedStep *step);
void inf_workflow_queue_mark_ended (InfQueuedStep *step, InfQueuedState state);
void inf_workflow_queue_mark_pending (InfQueuedStep *step);
void inf_workflow_queue_mark_cancelled (InfQueuedStep *step);
void inf_workflow_queue_count_broken_chains (void);
void inf_workflow_queue_save (void);
void inf_workflow_queue_close (void);
