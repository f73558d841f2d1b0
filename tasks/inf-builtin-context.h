#pragma once

#include "tasks/inf-task-error.h"
#include "tasks/inf-task-phase.h"

#include <mpi.h>
#include <stdbool.h>

#define INF_TASK_HOST_SIZE 64

/* The state of a running task on one rank. */
typedef struct
{
  const char *name;
  char host[INF_TASK_HOST_SIZE]; /* display name of this host */
  MPI_Comm comm;
  int rank;
  int n_ranks;
  double started_s; /* MPI_Wtime() after MPI started */
  bool is_on_grid;  /* whether Infinity runs the task, rather than plain mpiexec */
  bool prints_data; /* whether standard output is reserved for data; set by the task */
} InfTaskContext;

bool inf_task_context_is_first_process (void);
void inf_task_context_start (InfTaskContext *task, const char *name, int *argc, char ***argv);
int inf_task_context_finish (const InfTaskContext *task, const InfTaskError *error);

bool inf_task_context_agree (const InfTaskContext *task, InfTaskError *error);
double inf_task_context_elapsed_s (const InfTaskContext *task);
void inf_task_context_progress (const InfTaskContext *task, double fraction, const char *text);
InfTaskPhase inf_task_context_begin_phase (const InfTaskContext *task, double from, double to,
                                           const char *text);
void inf_task_context_answer (const InfTaskContext *task, const char *value, const char *label);
void inf_task_context_summarize (const InfTaskContext *task, const char *text);
void inf_task_context_begin_data (const InfTaskContext *task);
