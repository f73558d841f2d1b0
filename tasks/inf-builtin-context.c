#include "tasks/inf-builtin-context.h"

#include "tasks/inf-mpi-wait.h"
#include "tasks/inf-output-file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Returns whether this is rank 0. It reads mpiexec's environment, so it works before MPI_Init(). */
bool
inf_builtin_context_is_first_process (void)
{
  const char *rank = getenv ("OMPI_COMM_WORLD_RANK");

  return !rank || strcmp (rank, "0") == 0;
}

/* Finds the name to display for this host. It prefers INFINITY_HOST, the node's name in the
 * grid, because that name is not always usable as the system's hostname. */
static void
find_host (char *ret_host)
{
  char name[MPI_MAX_PROCESSOR_NAME + 1] = "";
  const char *node_name = getenv ("INFINITY_HOST");
  int length;

  MPI_Get_processor_name (name, &length);
  snprintf (ret_host, INF_BUILTIN_HOST_SIZE, "%.*s", INF_BUILTIN_HOST_SIZE - 1,
            node_name ? node_name : name);
}

/**
 * inf_builtin_context_start:
 *
 * Starts MPI and initializes @task. Collective.
 *
 * Usage errors must be reported after this, with inf_builtin_context_finish(). Otherwise mpiexec
 * could kill rank 0 before it prints the message, as soon as another rank exits.
 */
void
inf_builtin_context_start (InfBuiltinContext *task, const char *name, int *argc, char ***argv)
{
  MPI_Init (argc, argv);
  inf_output_file_discard_all_on_signals ();
  *task = (InfBuiltinContext){ .name = name,
                               .comm = MPI_COMM_WORLD,
                               .is_on_grid = getenv ("INFINITY_HOST") != NULL };
  find_host (task->host);
  MPI_Comm_rank (task->comm, &task->rank);
  MPI_Comm_size (task->comm, &task->n_ranks);
  /* Start the clocks of all ranks together, so that the reported time does not depend on which
   * rank started first. */
  MPI_Barrier (task->comm);
  task->started_s = MPI_Wtime ();
}

/**
 * inf_builtin_context_finish:
 * @error: must be the same on all ranks; only rank 0 prints it
 *
 * Finalizes MPI. Collective.
 *
 * Returns: the exit status, an #InfBuiltinStatus
 */
int
inf_builtin_context_finish (const InfBuiltinContext *task, const InfBuiltinError *error)
{
  if (error->status != INF_BUILTIN_OK && task->rank == 0)
    fprintf (stderr, "%s: %s\n", task->name, error->message);
  MPI_Finalize ();
  return (int)error->status;
}

/**
 * inf_builtin_context_agree:
 * @error: (inout): this rank's error, if any; on return, the error of the lowest failing rank
 *
 * Shares errors between the ranks. Collective. A rank must not exit on its own, because the others
 * would wait for it forever.
 *
 * Returns: whether all ranks succeeded
 */
bool
inf_builtin_context_agree (const InfBuiltinContext *task, InfBuiltinError *error)
{
  int failing = error->status != INF_BUILTIN_OK ? task->rank : task->n_ranks;
  MPI_Request request;

  MPI_Iallreduce (MPI_IN_PLACE, &failing, 1, MPI_INT, MPI_MIN, task->comm, &request);
  inf_mpi_wait (&request);
  if (failing == task->n_ranks)
    return true;
  MPI_Bcast (error, sizeof *error, MPI_BYTE, failing, task->comm);
  return false;
}

double
inf_builtin_context_elapsed_s (const InfBuiltinContext *task)
{
  return MPI_Wtime () - task->started_s;
}

/* Without Infinity, nothing would remove the "@infinity" lines from the data. */
static bool
prints_reports (const InfBuiltinContext *task)
{
  return task->rank == 0 && (task->is_on_grid || !task->prints_data);
}

/**
 * inf_builtin_context_progress:
 * @fraction: the completed part of the work, from 0 to 1
 * @text: a short description of the next step
 *
 * Prints an "@infinity progress" line, from which Infinity shows the job's progress. Does nothing
 * on ranks other than 0.
 */
void
inf_builtin_context_progress (const InfBuiltinContext *task, double fraction, const char *text)
{
  inf_builtin_context_begin_phase (task, fraction, fraction, text);
}

/* Like inf_builtin_context_progress(), for a step that takes the task's progress from @from to @to.
 */
InfBuiltinPhase
inf_builtin_context_begin_phase (const InfBuiltinContext *task, double from, double to,
                                 const char *text)
{
  InfBuiltinPhase phase
      = { .is_shown = prints_reports (task), .text = text, .from = from, .to = to };

  inf_builtin_phase_print (&phase, from);
  return phase;
}

/**
 * inf_builtin_context_answer:
 * @value: the result, as one short word
 * @label: what @value is
 *
 * Prints an "@infinity answer" line on rank 0, which the client app shows as the job's result.
 */
void
inf_builtin_context_answer (const InfBuiltinContext *task, const char *value, const char *label)
{
  if (prints_reports (task))
    printf ("@infinity answer %s %s\n", value, label);
}

/**
 * inf_builtin_context_summarize:
 *
 * Prints the one-line summary @text on rank 0: once as an "@infinity summary" line for Infinity to
 * display, and once as plain text. That goes to standard error if the task prints data.
 */
void
inf_builtin_context_summarize (const InfBuiltinContext *task, const char *text)
{
  if (prints_reports (task))
    printf ("@infinity summary %s\n", text);
  if (task->rank == 0)
    fprintf (task->prints_data ? stderr : stdout, "%s: %s\n", task->name, text);
  fflush (stdout);
}

/* Tells Infinity that the rest of standard output is data, even lines that look like reports. */
void
inf_builtin_context_begin_data (const InfBuiltinContext *task)
{
  if (prints_reports (task))
    puts ("@infinity raw");
  fflush (stdout);
}
