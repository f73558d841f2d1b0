/* Ranks that use as much CPU as they can, for bench-owner.py. `busy-ranks compute` spins, and
 * `busy-ranks stream` exchanges blocks between pairs of ranks. Both run until they are killed. */
#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLOCK_BYTES (1024 * 1024)

int
main (int argc, char **argv)
{
  [[maybe_unused]] volatile double sum = 0;
  char *data = calloc (1, BLOCK_BYTES);
  int rank, n_ranks;

  MPI_Init (&argc, &argv);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  MPI_Comm_size (MPI_COMM_WORLD, &n_ranks);
  if (argc != 2 || !data || n_ranks % 2 != 0)
    {
      fprintf (stderr, "usage: busy-ranks compute|stream, with an even number of ranks\n");
      MPI_Abort (MPI_COMM_WORLD, 2);
    }
  if (rank == 0)
    {
      puts ("busy");
      fflush (stdout);
    }
  while (strcmp (argv[1], "compute") == 0)
    sum += 1;
  while (1)
    MPI_Sendrecv_replace (data, BLOCK_BYTES, MPI_CHAR, rank ^ 1, 0, rank ^ 1, 0, MPI_COMM_WORLD,
                          MPI_STATUS_IGNORE);
}
