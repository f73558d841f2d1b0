#include "tasks/inf-task.h"

#include "tasks/inf-output-file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Before MPI is up, mpiexec's environment alone tells the ranks apart: for what one of them says.
 */
bool
inf_task_is_first_process (void)
{
  const char *rank = getenv ("OMPI_COMM_WORLD_RANK");

  return !rank || strcmp (rank, "0") == 0;
}

/* INFINITY_HOST is the machine's name in the grid, which a host name can't always be. */
static void
find_host (char *ret_host)
{
  char name[MPI_MAX_PROCESSOR_NAME + 1] = "";
  const char *told = getenv ("INFINITY_HOST");
  int length;

  MPI_Get_processor_name (name, &length);
  snprintf (ret_host, INF_TASK_HOST_SIZE, "%.*s", INF_TASK_HOST_SIZE - 1, told ? told : name);
}

/**
 * inf_task_start:
 * @task: (out): this rank's view of the run
 * @name: the program's name
 * @argc: (inout): main's
 * @argv: (inout): main's
 *
 * Collective: starts MPI. Wrong options are told afterwards only, by inf_task_finish(): mpiexec
 * ends all ranks once one has failed, rank 0 perhaps before it spoke.
 */
void
inf_task_start (InfTask *task, const char *name, int *argc, char ***argv)
{
  MPI_Init (argc, argv);
  inf_output_file_discard_all_on_signals ();
  *task = (InfTask){ .name = name, .comm = MPI_COMM_WORLD };
  find_host (task->host);
  MPI_Comm_rank (task->comm, &task->rank);
  MPI_Comm_size (task->comm, &task->n_ranks);
  /* one start for all, so that the time does not depend on which rank was up first */
  MPI_Barrier (task->comm);
  task->started_s = MPI_Wtime ();
}

/**
 * inf_task_finish:
 * @error: what all ranks agreed on, told once
 *
 * Collective.
 *
 * Returns: the exit status, an #InfTaskStatus
 */
int
inf_task_finish (const InfTask *task, const InfTaskError *error)
{
  if (error->status != INF_TASK_OK && task->rank == 0)
    fprintf (stderr, "%s: %s\n", task->name, error->message);
  MPI_Finalize ();
  return (int)error->status;
}

/**
 * inf_task_agree:
 * @task: this rank's view of the run
 * @error: (inout): this rank's error, if any; afterwards the lowest failing rank's, on all ranks
 *
 * Collective. Nobody leaves alone: a rank that did would be waited for by the others.
 *
 * Returns: whether no rank has failed
 */
bool
inf_task_agree (const InfTask *task, InfTaskError *error)
{
  int failing = error->status != INF_TASK_OK ? task->rank : task->n_ranks;

  MPI_Allreduce (MPI_IN_PLACE, &failing, 1, MPI_INT, MPI_MIN, task->comm);
  if (failing == task->n_ranks)
    return true;
  MPI_Bcast (error, sizeof *error, MPI_BYTE, failing, task->comm);
  return false;
}

double
inf_task_elapsed_s (const InfTask *task)
{
  return MPI_Wtime () - task->started_s;
}

/**
 * inf_task_progress:
 * @fraction: how much of the work is done, from 0 to 1
 * @text: what is done next, in a word or two
 *
 * One line of the progress protocol (docs/jobs.md), from rank 0 only.
 */
void
inf_task_progress (const InfTask *task, double fraction, const char *text)
{
  if (task->rank != 0)
    return;
  printf ("@infinity progress %.3f %s\n", fraction, text);
  fflush (stdout);
}

/**
 * inf_task_summarize:
 * @text: what was done, in one line
 *
 * The last line of the progress protocol, and the same for people, from rank 0 only.
 */
void
inf_task_summarize (const InfTask *task, const char *text)
{
  if (task->rank != 0)
    return;
  printf ("@infinity summary %s\n%s: %s\n", text, task->name, text);
  fflush (stdout);
}
