#pragma once

#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/workflow/inf-workflow-queue.h"

/* The data of %INF_STEP_START. The job's variables and the submission's frames follow it. */
typedef struct
{
  unsigned id;
  unsigned index;
  unsigned n_restarts; /* after scontrol requeue */

  /* These describe the whole submission, if it is an array. */
  unsigned array_id;
  unsigned n_indices;
  unsigned first_index;
  unsigned last_index;

  long long left_us;                  /* until the workflow's time limit, or INF_SCRIPT_NEVER */
  unsigned cards;                     /* see inf-step-gpus.h */
  unsigned ranks[INF_STEP_MAX_HOSTS]; /* on each of the job's hosts */
} InfStepStart;

/* The data of a queued step's %INF_STEP_EXIT, which ends after the text. */
typedef struct
{
  unsigned char status;
  unsigned char signal; /* that has killed the script, or 0 */
  unsigned char has_timed_out;
  InfStepEnding ending;
  char last_output[1000]; /* the last whole lines of its output, if it has succeeded */
  char last_lines[8192];  /* of its error output */
} InfStepResult;

int inf_workflow_step_serve (int fd, const InfStepFrame *frame);
