#include "tasks/inf-mpi-wait.h"

#include <time.h>

/* A rank busy-waits for SPIN_S, and then sleeps for SLEEP_NS between polls. */
#define SPIN_S 0.002
#define SLEEP_NS 50000

/**
 * inf_mpi_wait:
 *
 * Waits for @request like MPI_Wait(), but sleeps during long waits. In taskmult, a rank may wait
 * for seconds while another rank multiplies large integers, possibly on the same core. Busy-waiting
 * would waste the host's CPU time.
 */
void
inf_mpi_wait (MPI_Request *request)
{
  const struct timespec pause = { .tv_nsec = SLEEP_NS };
  double started_s = MPI_Wtime ();

  for (;;)
    {
      int is_done;

      MPI_Test (request, &is_done, MPI_STATUS_IGNORE);
      if (is_done)
        return;
      if (MPI_Wtime () - started_s > SPIN_S)
        nanosleep (&pause, NULL);
    }
}
