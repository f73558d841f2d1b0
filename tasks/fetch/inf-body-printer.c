#include "tasks/fetch/inf-body-printer.h"

#include "tasks/fetch/inf-fetch-messages.h"
#include "tasks/inf-builtin-memory.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Only rank 0 prints, because mpiexec would interleave the output of several ranks. */

#define PIECE_BYTES (1 << 20)

static int
compare_bodies (const void *a, const void *b)
{
  const InfStoredBody *left = a, *right = b;

  return (left->index > right->index) - (left->index < right->index);
}

static void
print_piece (const char *piece, size_t size_bytes, InfBuiltinError *error)
{
  if (error->status == INF_BUILTIN_OK && !inf_write_all (STDOUT_FILENO, piece, size_bytes))
    inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot write to standard output: %s",
                           strerror (errno));
}

/* Prints one of this rank's bodies, or sends it to rank 0. */
static void
emit_body (const InfBuiltinContext *task, const InfBodyStore *store, const InfStoredBody *body,
           char *piece, InfBuiltinError *error)
{
  for (uint64_t at = 0; at < body->size_bytes; at += PIECE_BYTES)
    {
      size_t n
          = body->size_bytes - at < PIECE_BYTES ? (size_t)(body->size_bytes - at) : PIECE_BYTES;

      if (!inf_body_spool_read (&store->spool, body->offset + at, piece, n, error))
        break;
      if (task->rank == 0)
        print_piece (piece, n, error);
      else
        MPI_Send (piece, (int)n, MPI_BYTE, 0, INF_FETCH_TAG_BODY, task->comm);
    }
  /* A synchronous send keeps small bodies from piling up in the memory of rank 0. */
  if (task->rank > 0)
    MPI_Ssend (piece, 0, MPI_BYTE, 0, INF_FETCH_TAG_BODY, task->comm);
}

static void
receive_body (const InfBuiltinContext *task, int rank, char *piece, InfBuiltinError *error)
{
  int n;

  do
    {
      MPI_Status status;

      MPI_Recv (piece, PIECE_BYTES, MPI_BYTE, rank, INF_FETCH_TAG_BODY, task->comm, &status);
      MPI_Get_count (&status, MPI_BYTE, &n);
      print_piece (piece, (size_t)n, error);
    }
  while (n > 0);
}

/**
 * inf_body_printer_print:
 * @n_urls: on rank 0, the length of the list
 * @error: the same on all ranks
 *
 * Prints the bodies of all ranks on standard output, in the order of the list. Collective.
 */
bool
inf_body_printer_print (const InfBuiltinContext *task, InfBodyStore *store, size_t n_urls,
                        InfBuiltinError *error)
{
  char *piece = inf_builtin_alloc (PIECE_BYTES, 1);
  int n = (int)n_urls, *ranks;
  size_t n_own = 0;

  MPI_Bcast (&n, 1, MPI_INT, 0, task->comm);
  ranks
      = inf_builtin_alloc ((size_t)n, sizeof *ranks); /* for each URL, the rank that has its body */
  for (int i = 0; i < n; i++)
    ranks[i] = -1;
  for (size_t i = 0; i < store->n_bodies; i++)
    ranks[store->bodies[i].index] = task->rank;
  MPI_Allreduce (MPI_IN_PLACE, ranks, n, MPI_INT, MPI_MAX, task->comm);
  if (store->n_bodies > 0)
    qsort (store->bodies, store->n_bodies, sizeof *store->bodies, compare_bodies);

  inf_builtin_context_begin_data (task);
  for (int i = 0; i < n; i++)
    if (ranks[i] == task->rank)
      emit_body (task, store, &store->bodies[n_own++], piece, error);
    else if (ranks[i] > 0 && task->rank == 0)
      receive_body (task, ranks[i], piece, error);
  free (ranks);
  free (piece);
  return inf_builtin_context_agree (task, error);
}
