#pragma once

#include "tasks/inf-builtin-error.h"
#include "tasks/inf-builtin-phase.h"

#include <mpi.h>
#include <stdbool.h>

#define INF_BUILTIN_HOST_SIZE 64

/* The state of a running task on one rank. */
typedef struct
{
  const char *name;
  char host[INF_BUILTIN_HOST_SIZE]; /* display name of this host */
  MPI_Comm comm;
  int rank;
  int n_ranks;
  double started_s; /* MPI_Wtime() after MPI started */
  bool is_on_grid;  /* whether Infinity runs the task, rather than plain mpiexec */
  bool prints_data; /* whether standard output is reserved for data; set by the task */
} InfBuiltinContext;

bool inf_builtin_context_is_first_process (void);
void inf_builtin_context_start (InfBuiltinContext *task, const char *name, int *argc, char ***argv);
int inf_builtin_context_finish (const InfBuiltinContext *task, const InfBuiltinError *error);

bool inf_builtin_context_agree (const InfBuiltinContext *task, InfBuiltinError *error);
double inf_builtin_context_elapsed_s (const InfBuiltinContext *task);
void inf_builtin_context_progress (const InfBuiltinContext *task, double fraction,
                                   const char *text);
InfBuiltinPhase inf_builtin_context_begin_phase (const InfBuiltinContext *task, double from,
                                                 double to, const char *text);
void inf_builtin_context_answer (const InfBuiltinContext *task, const char *value,
                                 const char *label);
void inf_builtin_context_summarize (const InfBuiltinContext *task, const char *text);
void inf_builtin_context_begin_data (const InfBuiltinContext *task);
