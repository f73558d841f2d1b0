#include <mpi.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* An MPI program that stands in for a user's own:
 *   system-mpi report WORD…   every rank prints to stdout and stderr; rank 0 writes its
 *                             arguments, the sum of 1 to N ranks and input.txt to report.txt
 *   system-mpi exit STATUS    every rank returns STATUS
 *   system-mpi spawn          spawns a child in each free slot and prints how many replied
 *   system-mpi abort STATUS   the last rank calls MPI_Abort()
 *   system-mpi signal NUMBER  the last rank raises a signal
 *   system-mpi outlast        communicates until it has survived a network outage
 *   system-mpi hang           prints "up" and never exits */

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

/* Computes the sum of 1 to the number of ranks, which proves that every rank took part. */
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

/* Repeats a collective operation until one round has taken at least 8 s. */
static int
run_outlast (void)
{
  double elapsed_s = 0, longest_s = 0;

  MPI_Barrier (MPI_COMM_WORLD);
  printf ("waiting\n");
  fflush (stdout);
  while (longest_s < 8)
    {
      double start_s = MPI_Wtime ();
      MPI_Request request;

      /* Poll, because MPI_Wait() would keep a core busy. */
      MPI_Iallreduce (&elapsed_s, &longest_s, 1, MPI_DOUBLE, MPI_MAX, MPI_COMM_WORLD, &request);
      for (int is_done = 0; !is_done; usleep (10000))
        MPI_Test (&request, &is_done, MPI_STATUS_IGNORE);
      elapsed_s = MPI_Wtime () - start_s;
    }
  return 0;
}

/* Prints each number from standard input after it has visited the last rank. */
static int
run_echo (int rank, int n_ranks)
{
  for (;;)
    {
      int number = -1, copy;

      if (rank == 0 && scanf ("%d", &number) != 1)
        number = -1;
      MPI_Bcast (&number, 1, MPI_INT, 0, MPI_COMM_WORLD);
      if (number < 0)
        return 0;
      copy = rank == 0 ? -1 : number;
      MPI_Bcast (&copy, 1, MPI_INT, n_ranks - 1, MPI_COMM_WORLD);
      if (rank == 0)
        printf ("%d\n", copy);
      fflush (stdout);
    }
}

static int
run_spawn (char **argv)
{
  MPI_Comm others;
  int one = 1, sum = 0, *n_slots, is_known;

  /* Only Open MPI's runtime needs infinity-mpi.so. */
  if (strstr (getenv ("LD_PRELOAD") ?: "", "/mpi.so"))
    MPI_Abort (MPI_COMM_WORLD, 1);
  MPI_Comm_get_parent (&others);
  if (others != MPI_COMM_NULL)
    MPI_Reduce (&one, NULL, 1, MPI_INT, MPI_SUM, 0, others);
  else
    {
      MPI_Comm_get_attr (MPI_COMM_WORLD, MPI_UNIVERSE_SIZE, &n_slots, &is_known);
      MPI_Comm_spawn (argv[0], argv + 1, *n_slots - 1, MPI_INFO_NULL, 0, MPI_COMM_SELF, &others,
                      MPI_ERRCODES_IGNORE);
      MPI_Reduce (NULL, &sum, 1, MPI_INT, MPI_SUM, MPI_ROOT, others);
      printf ("%d replied\n", sum);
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
  else if (argc == 3 && strcmp (argv[1], "abort") == 0)
    status = rank == n_ranks - 1 ? MPI_Abort (MPI_COMM_WORLD, atoi (argv[2])) : 0;
  else if (argc == 3 && strcmp (argv[1], "signal") == 0)
    status = rank == n_ranks - 1 ? raise (atoi (argv[2])) : 0;
  else if (argc == 2 && strcmp (argv[1], "outlast") == 0)
    status = run_outlast ();
  else if (argc == 2 && strcmp (argv[1], "echo") == 0)
    status = run_echo (rank, n_ranks);
  else if (argc == 2 && strcmp (argv[1], "hang") == 0)
    run_hang (rank);
  MPI_Finalize ();
  return status;
}
