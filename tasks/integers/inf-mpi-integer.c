#include "tasks/integers/inf-mpi-integer.h"

#include "tasks/inf-mpi-wait.h"

#include <stdint.h>

/* The size limit of one message. MPI counts elements in an int. */
#define MAX_MESSAGE_LIMBS ((int64_t)1 << 27)

/* An integer is sent as its limb count, negated for negative values, followed by its limbs,
 * lowest first. All ranks of an Infinity job have the same architecture and so the same byte
 * order. */
static int64_t
signed_size (const mpz_t value)
{
  return mpz_sgn (value) < 0 ? -(int64_t)mpz_size (value) : (int64_t)mpz_size (value);
}

static int
next_count (int64_t n_left)
{
  return (int)(n_left < MAX_MESSAGE_LIMBS ? n_left : MAX_MESSAGE_LIMBS);
}

static int64_t
magnitude (int64_t size)
{
  return size < 0 ? -size : size;
}

static void
wait_to_send (const void *data, int n, MPI_Datatype type, int to, int tag, MPI_Comm comm)
{
  MPI_Request request;

  MPI_Isend (data, n, type, to, tag, comm, &request);
  inf_mpi_wait (&request);
}

static void
wait_to_receive (void *data, int n, MPI_Datatype type, int from, int tag, MPI_Comm comm)
{
  MPI_Request request;

  MPI_Irecv (data, n, type, from, tag, comm, &request);
  inf_mpi_wait (&request);
}

void
inf_mpi_send_integer (const mpz_t value, int to, MPI_Comm comm)
{
  int64_t size = signed_size (value);
  const mp_limb_t *limbs = mpz_limbs_read (value);

  wait_to_send (&size, 1, MPI_INT64_T, to, INF_MPI_TAG_SIZE, comm);
  for (int64_t n_left = magnitude (size), n; n_left > 0; n_left -= n, limbs += n)
    {
      n = next_count (n_left);
      wait_to_send (limbs, (int)n, MPI_UINT64_T, to, INF_MPI_TAG_LIMBS, comm);
    }
}

/**
 * inf_mpi_receive_integer:
 *
 * Receives an integer from inf_mpi_send_integer() into @ret_value, which must be initialized.
 */
void
inf_mpi_receive_integer (mpz_t ret_value, int from, MPI_Comm comm)
{
  int64_t size;
  mp_limb_t *limbs;

  wait_to_receive (&size, 1, MPI_INT64_T, from, INF_MPI_TAG_SIZE, comm);
  limbs = mpz_limbs_write (ret_value, magnitude (size) > 0 ? (mp_size_t)magnitude (size) : 1);
  for (int64_t n_left = magnitude (size), n; n_left > 0; n_left -= n, limbs += n)
    {
      n = next_count (n_left);
      wait_to_receive (limbs, (int)n, MPI_UINT64_T, from, INF_MPI_TAG_LIMBS, comm);
    }
  mpz_limbs_finish (ret_value, (mp_size_t)size);
}

/* Adds @value of all ranks into rank 0's @value, using a binary tree. Collective. */
void
inf_mpi_sum_integers (mpz_t value, MPI_Comm comm)
{
  mpz_t other;
  int rank, n_ranks;

  MPI_Comm_rank (comm, &rank);
  MPI_Comm_size (comm, &n_ranks);
  mpz_init (other);
  for (int step = 1; step < n_ranks; step *= 2)
    {
      if (rank % (2 * step) == step)
        {
          inf_mpi_send_integer (value, rank - step, comm);
          break;
        }
      if (rank + step < n_ranks)
        {
          inf_mpi_receive_integer (other, rank + step, comm);
          mpz_add (value, value, other);
        }
    }
  mpz_clear (other);
}
