#include <mpi.h>
#include <stdio.h>

/* Counts the ranks and their OpenMP threads. */
int
main (int argc, char **argv)
{
  int rank, provided, own[2] = { 1, 0 }, all[2];

  MPI_Init_thread (&argc, &argv, MPI_THREAD_FUNNELED, &provided);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
#pragma omp parallel
#pragma omp atomic
  own[1]++;
  MPI_Allreduce (own, all, 2, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  if (rank == 0)
    printf ("together: %d\nthreads: %d\n", all[0], all[1]);
  MPI_Finalize ();
  return 0;
}
