#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <signal.h>

/* The MPI program of somebody who uses Infinity:
 *   system-mpi report WORD…   every rank speaks on both outputs; rank 0 writes report.txt: its
 *                             arguments, how many ranks there are, and the file input.txt
 *   system-mpi exit STATUS    every rank returns STATUS
 *   system-mpi spawn          fills the free slots with itself, and says how many have answered
 *   system-mpi abort STATUS   the last rank calls MPI_Abort()
 *   system-mpi signal NUMBER  the last rank gets a signal
 *   system-mpi hang           says "up", and never ends
 */

static int
copy_input (FILE *report)
{
  FILE *input = fopen ("input.txt", "r");
  int c;

  if (!input)
    return -1;
  while ((c = getc (input)) != EOF)
    putc (c, report);
  fclose (input);
  return 0;
}

static int
write_report (int argc, char **argv, int sum)
{
  FILE *report = fopen ("report.txt", "w");

  if (!report)
    return -1;
  for (int i = 2; i < argc; i++)
    fprintf (report, "[%s]", argv[i]);
  fprintf (report, " %d\n", sum);
  return copy_input (report) < 0 || fclose (report) != 0 ? -1 : 0;
}

/* The sum of 1 to the number of ranks, which takes every rank to come about. */
static int
run_report (int argc, char **argv, int rank, int n_ranks)
{
  int one_based = rank + 1, sum = 0, failed = 0;

  printf ("out of rank %d of %d\n", rank, n_ranks);
  fprintf (stderr, "err of rank %d of %d\n", rank, n_ranks);
  MPI_Reduce (&one_based, &sum, 1, MPI_INT, MPI_SUM, 0, MPI_COMM_WORLD);
  if (rank == 0)
    failed = write_report (argc, argv, sum) < 0;
  MPI_Bcast (&failed, 1, MPI_INT, 0, MPI_COMM_WORLD);
  return failed;
}

static void
run_hang (int rank)
{
  MPI_Barrier (MPI_COMM_WORLD);
  if (rank == 0)
    printf ("up\n");
  fflush (stdout);
  for (;;)
    pause ();
}

/* The ranks talk until an answer has taken long. */
static int
run_outlast (void)
{
  double took_s = 0, longest_s = 0;

  MPI_Barrier (MPI_COMM_WORLD);
  printf ("waiting\n");
  fflush (stdout);
  while (longest_s < 8)
    {
      double began_s = MPI_Wtime ();
      MPI_Request request;

      /* MPI's own waiting would take a whole core */
      MPI_Iallreduce (&took_s, &longest_s, 1, MPI_DOUBLE, MPI_MAX, MPI_COMM_WORLD, &request);
      for (int is_done = 0; !is_done; usleep (10000))
        MPI_Test (&request, &is_done, MPI_STATUS_IGNORE);
      took_s = MPI_Wtime () - began_s;
    }
  return 0;
}

static int
run_spawn (char **argv)
{
  MPI_Comm others;
  int one = 1, sum = 0, *n_slots, is_known;

  MPI_Comm_get_parent (&others);
  if (others != MPI_COMM_NULL)
    MPI_Reduce (&one, NULL, 1, MPI_INT, MPI_SUM, 0, others);
  else
    {
      MPI_Comm_get_attr (MPI_COMM_WORLD, MPI_UNIVERSE_SIZE, &n_slots, &is_known);
      MPI_Comm_spawn (argv[0], argv + 1, *n_slots - 1, MPI_INFO_NULL, 0, MPI_COMM_SELF, &others,
                      MPI_ERRCODES_IGNORE);
      MPI_Reduce (NULL, &sum, 1, MPI_INT, MPI_SUM, MPI_ROOT, others);
      printf ("%d answered\n", sum);
    }
  return MPI_Comm_disconnect (&others);
}

int
main (int argc, char **argv)
{
  int rank, n_ranks, status = 2;

  MPI_Init (&argc, &argv);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  MPI_Comm_size (MPI_COMM_WORLD, &n_ranks);
  if (argc >= 2 && strcmp (argv[1], "report") == 0)
    status = run_report (argc, argv, rank, n_ranks);
  else if (argc == 3 && strcmp (argv[1], "exit") == 0)
    status = atoi (argv[2]);
  else if (argc == 2 && strcmp (argv[1], "spawn") == 0)
    status = run_spawn (argv);
  else if (argc == 3 && strcmp (argv[1], "abort") == 0 && rank == n_ranks - 1)
    MPI_Abort (MPI_COMM_WORLD, atoi (argv[2]));
  else if (argc == 3 && strcmp (argv[1], "signal") == 0 && rank == n_ranks - 1)
    raise (atoi (argv[2]));
  else if (argc == 2 && strcmp (argv[1], "outlast") == 0)
    status = run_outlast ();
  else if (argc == 2 && strcmp (argv[1], "hang") == 0)
    run_hang (rank);
  MPI_Finalize ();
  return status;
}
