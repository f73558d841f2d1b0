#pragma once

#include <gmp.h>
#include <mpi.h>

/* Tags of the messages between ranks. */
enum
{
  INF_MPI_TAG_SIZE = 1,
  INF_MPI_TAG_LIMBS,
  INF_MPI_TAG_BLOCK,
};

void inf_mpi_send_integer (const mpz_t value, int to, MPI_Comm comm);
void inf_mpi_receive_integer (mpz_t ret_value, int from, MPI_Comm comm);
void inf_mpi_sum_integers (mpz_t value, MPI_Comm comm);
