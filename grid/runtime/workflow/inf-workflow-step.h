#pragma once

#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/workflow/inf-workflow-queue.h"

/* The data of %INF_STEP_START. The job's variables and the submission's frames follow it. */
typedef struct
{
  unsigned id, index;
  unsigned array_id, n_indices, first_index, second_index, last_index;
  unsigned ranks[INF_STEP_MAX_HOSTS];
} InfStepStart;

/* The data of a queued step's %INF_STEP_EXIT, which ends after the text. */
typedef struct
{
  unsigned char status, has_timed_out;
  char last_lines[8192];
} InfStepResult;

int inf_workflow_step_serve (int fd, const InfStepFrame *frame);
