/* mpi-features FAMILY: uses one family of MPI features and checks every value that it computes.
 * Rank 0 prints "FAMILY: N ranks on M hosts" once all ranks have passed. */

#include <mpi.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define N_LARGE 100000 /* integers; above the eager limit of every transport */
#define MAX_RANKS 16
#define N_THREADS 3
#define N_ROUNDS 20
#define N_CHILDREN 2

#define CHECK(actual, expected) check (__LINE__, #actual, (actual), (expected))

static const char *program;
static int rank, n_ranks, left, right;

static void
check (int line, const char *expression, long actual, long expected)
{
  if (actual == expected)
    return;
  fprintf (stderr, "rank %d, line %d: %s is %ld, expected %ld\n", rank, line, expression, actual,
           expected);
  MPI_Abort (MPI_COMM_WORLD, 1);
}

static int
sum_of_ranks (void)
{
  return n_ranks * (n_ranks - 1) / 2;
}

static void
fill (int *values, int first)
{
  for (int i = 0; i < N_LARGE; i++)
    values[i] = first + i;
}

static void
check_filled (const int *values, int first)
{
  for (int i = 0; i < N_LARGE; i++)
    CHECK (values[i], first + i);
}

static MPI_Comm
split_by_host (void)
{
  MPI_Comm host;

  MPI_Comm_split_type (MPI_COMM_WORLD, MPI_COMM_TYPE_SHARED, 0, MPI_INFO_NULL, &host);
  return host;
}

/* Synchronizes by fence, by post/start/complete/wait, and by lock. Frees @window, which exposes the
 * N_LARGE integers at @memory. */
static void
use_window (MPI_Win window, int *memory)
{
  static int values[N_LARGE];
  MPI_Group world, origin, target;
  int one = 1, ticket, tickets, previous;

  fill (values, rank);
  MPI_Win_fence (0, window);
  MPI_Put (values, N_LARGE, MPI_INT, right, 0, N_LARGE, MPI_INT, window);
  MPI_Win_fence (0, window);
  check_filled (memory, left);
  MPI_Win_fence (0, window);
  MPI_Accumulate (&one, 1, MPI_INT, 0, 0, 1, MPI_INT, MPI_SUM, window);
  MPI_Win_fence (MPI_MODE_NOSUCCEED, window);
  CHECK (memory[0], rank == 0 ? left + n_ranks : left);

  fill (memory, 7 * rank);
  MPI_Win_get_group (window, &world);
  MPI_Group_incl (world, 1, &left, &origin);
  MPI_Group_incl (world, 1, &right, &target);
  MPI_Win_post (origin, 0, window);
  MPI_Win_start (target, 0, window);
  MPI_Get (values, N_LARGE, MPI_INT, right, 0, N_LARGE, MPI_INT, window);
  MPI_Win_complete (window);
  MPI_Win_wait (window);
  check_filled (values, 7 * right);
  MPI_Barrier (MPI_COMM_WORLD);

  /* Rank 0's memory starts with 0, 1. Each rank draws a different ticket, and one wins the swap. */
  MPI_Win_lock (MPI_LOCK_SHARED, 0, 0, window);
  MPI_Fetch_and_op (&one, &ticket, MPI_INT, 0, 0, MPI_SUM, window);
  MPI_Compare_and_swap (&(int){ 0 }, &one, &previous, MPI_INT, 0, 1, window);
  MPI_Win_unlock (0, window);
  MPI_Allreduce (&(int){ 1 << ticket }, &tickets, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  CHECK (tickets, (1 << n_ranks) - 1);
  MPI_Allreduce (MPI_IN_PLACE, &previous, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  CHECK (previous, 1);
  MPI_Win_free (&window);
}

static void
use_dynamic_window (void)
{
  static int received = -1;
  MPI_Aint own, remote;
  MPI_Win window;

  MPI_Win_create_dynamic (MPI_INFO_NULL, MPI_COMM_WORLD, &window);
  MPI_Win_attach (window, &received, sizeof received);
  MPI_Get_address (&received, &own);
  MPI_Sendrecv (&own, 1, MPI_AINT, left, 0, &remote, 1, MPI_AINT, right, 0, MPI_COMM_WORLD,
                MPI_STATUS_IGNORE);
  MPI_Win_fence (0, window);
  MPI_Put (&rank, 1, MPI_INT, right, remote, 1, MPI_INT, window);
  MPI_Win_fence (0, window);
  CHECK (received, left);
  MPI_Win_detach (window, &received);
  MPI_Win_free (&window);
}

static void
use_one_sided (void)
{
  static int own[N_LARGE];
  MPI_Win window;
  int *allocated;

  MPI_Win_allocate (sizeof own, sizeof (int), MPI_INFO_NULL, MPI_COMM_WORLD, &allocated, &window);
  use_window (window, allocated);
  MPI_Win_create (own, sizeof own, sizeof (int), MPI_INFO_NULL, MPI_COMM_WORLD, &window);
  use_window (window, own);
  use_dynamic_window ();
}

static void
use_shared_windows (void)
{
  MPI_Comm host = split_by_host ();
  int local_rank, n_local, unit, *own, *next;
  MPI_Aint size;
  MPI_Win window;

  MPI_Comm_rank (host, &local_rank);
  MPI_Comm_size (host, &n_local);
  CHECK (n_local > 1, 1);
  MPI_Win_allocate_shared (N_LARGE * sizeof (int), sizeof (int), MPI_INFO_NULL, host, &own,
                           &window);
  MPI_Win_shared_query (window, (local_rank + 1) % n_local, &size, &unit, &next);
  MPI_Win_fence (0, window);
  fill (next, local_rank);
  MPI_Win_fence (0, window);
  check_filled (own, (local_rank + n_local - 1) % n_local);
  MPI_Win_free (&window);
}

static void
use_nonblocking_collectives (void)
{
  static int broadcast[N_LARGE], sums[N_LARGE];
  int sent[MAX_RANKS], received[MAX_RANKS];
  MPI_Request requests[4];

  fill (broadcast, rank);
  fill (sums, rank);
  for (int i = 0; i < n_ranks; i++)
    sent[i] = 100 * rank + i;
  MPI_Ibcast (broadcast, N_LARGE, MPI_INT, n_ranks - 1, MPI_COMM_WORLD, &requests[0]);
  MPI_Iallreduce (MPI_IN_PLACE, sums, N_LARGE, MPI_INT, MPI_SUM, MPI_COMM_WORLD, &requests[1]);
  MPI_Ialltoall (sent, 1, MPI_INT, received, 1, MPI_INT, MPI_COMM_WORLD, &requests[2]);
  MPI_Ibarrier (MPI_COMM_WORLD, &requests[3]);
  MPI_Waitall (4, requests, MPI_STATUSES_IGNORE);
  check_filled (broadcast, n_ranks - 1);
  for (int i = 0; i < N_LARGE; i++)
    CHECK (sums[i], sum_of_ranks () + n_ranks * i);
  for (int i = 0; i < n_ranks; i++)
    CHECK (received[i], 100 * i + rank);
}

static void
use_neighborhood_collectives (void)
{
  int received[2], one = 1;
  MPI_Comm ring, graph;
  MPI_Request request;

  MPI_Cart_create (MPI_COMM_WORLD, 1, &n_ranks, &one, 0, &ring);
  MPI_Neighbor_allgather (&rank, 1, MPI_INT, received, 1, MPI_INT, ring);
  CHECK (received[0], left);
  CHECK (received[1], right);

  MPI_Dist_graph_create (MPI_COMM_WORLD, 1, &rank, &one, &right, &one, MPI_INFO_NULL, 0, &graph);
  MPI_Ineighbor_alltoall (&(int){ 100 + rank }, 1, MPI_INT, received, 1, MPI_INT, graph, &request);
  MPI_Wait (&request, MPI_STATUS_IGNORE);
  CHECK (received[0], 100 + left);
}

static void
use_persistent_requests (void)
{
  static int sent[N_LARGE], received[N_LARGE];
  MPI_Request requests[2];

  MPI_Recv_init (received, N_LARGE, MPI_INT, left, 0, MPI_COMM_WORLD, &requests[0]);
  MPI_Send_init (sent, N_LARGE, MPI_INT, right, 0, MPI_COMM_WORLD, &requests[1]);
  for (int round = 0; round < 3; round++)
    {
      fill (sent, 100 * round + rank);
      MPI_Startall (2, requests);
      MPI_Waitall (2, requests, MPI_STATUSES_IGNORE);
      check_filled (received, 100 * round + left);
    }
  MPI_Request_free (&requests[0]);
  MPI_Request_free (&requests[1]);
}

static MPI_Comm thread_comms[N_THREADS];

static void *
communicate_in_thread (void *data)
{
  MPI_Comm *comm = data;
  int thread = (int)(comm - thread_comms), received;

  for (int round = 0; round < N_ROUNDS; round++)
    {
      int base = 1000 * thread + 10 * round, sent = base + rank;

      MPI_Sendrecv (&sent, 1, MPI_INT, right, thread, &received, 1, MPI_INT, left, thread,
                    MPI_COMM_WORLD, MPI_STATUS_IGNORE);
      CHECK (received, base + left);
      MPI_Allreduce (&sent, &received, 1, MPI_INT, MPI_SUM, *comm);
      CHECK (received, n_ranks * base + sum_of_ranks ());
    }
  return NULL;
}

static void
use_threads (void)
{
  pthread_t threads[N_THREADS];

  for (int i = 0; i < N_THREADS; i++)
    MPI_Comm_dup (MPI_COMM_WORLD, &thread_comms[i]);
  for (int i = 0; i < N_THREADS; i++)
    CHECK (pthread_create (&threads[i], NULL, communicate_in_thread, &thread_comms[i]), 0);
  for (int i = 0; i < N_THREADS; i++)
    pthread_join (threads[i], NULL);
}

static void
sum_with_other_group (MPI_Comm other, int is_child)
{
  int merged_rank, n_merged, n_remote, sum;
  MPI_Comm merged;

  MPI_Comm_remote_size (other, &n_remote);
  CHECK (is_child ? n_ranks : n_remote, N_CHILDREN);
  MPI_Intercomm_merge (other, is_child, &merged);
  MPI_Comm_rank (merged, &merged_rank);
  MPI_Allreduce (&merged_rank, &sum, 1, MPI_INT, MPI_SUM, merged);
  n_merged = n_ranks + n_remote;
  CHECK (sum, n_merged * (n_merged - 1) / 2);
  MPI_Comm_free (&merged);
  MPI_Comm_disconnect (&other);
}

static void
use_spawn (void)
{
  char *args[] = { (char *)"spawn", NULL };
  MPI_Comm other;

  MPI_Comm_get_parent (&other);
  if (other != MPI_COMM_NULL)
    {
      sum_with_other_group (other, 1);
      exit (MPI_Finalize ());
    }
  MPI_Comm_spawn (program, args, N_CHILDREN, MPI_INFO_NULL, 0, MPI_COMM_WORLD, &other,
                  MPI_ERRCODES_IGNORE);
  sum_with_other_group (other, 0);
}

static MPI_File
open_file (const char *name, int mode)
{
  MPI_File file;

  MPI_File_open (MPI_COMM_WORLD, name, mode, MPI_INFO_NULL, &file);
  return file;
}

static void
use_io (void)
{
  static int values[N_LARGE];
  int ranks[MAX_RANKS];
  MPI_File file;

  MPI_File_set_errhandler (MPI_FILE_NULL, MPI_ERRORS_ARE_FATAL);
  fill (values, rank);
  file = open_file ("values", MPI_MODE_CREATE | MPI_MODE_WRONLY);
  MPI_File_write_ordered (file, &rank, 1, MPI_INT, MPI_STATUS_IGNORE);
  MPI_File_write_at_all (file, sizeof ranks + rank * sizeof values, values, N_LARGE, MPI_INT,
                         MPI_STATUS_IGNORE);
  MPI_File_close (&file);
  MPI_Barrier (MPI_COMM_WORLD);

  file = open_file ("values", MPI_MODE_RDONLY);
  MPI_File_read_at_all (file, 0, ranks, n_ranks, MPI_INT, MPI_STATUS_IGNORE);
  for (int i = 0; i < n_ranks; i++)
    CHECK (ranks[i], i);
  MPI_File_read_at (file, sizeof ranks + left * sizeof values, values, N_LARGE, MPI_INT,
                    MPI_STATUS_IGNORE);
  check_filled (values, left);
  MPI_File_close (&file);
}

static const struct
{
  const char *name;
  void (*use) (void);
  int thread_level;
} families[] = {
  { "one-sided", use_one_sided, MPI_THREAD_SINGLE },
  { "one-sided-threads", use_one_sided, MPI_THREAD_MULTIPLE },
  { "shared-windows", use_shared_windows, MPI_THREAD_SINGLE },
  { "nonblocking-collectives", use_nonblocking_collectives, MPI_THREAD_SINGLE },
  { "neighborhood-collectives", use_neighborhood_collectives, MPI_THREAD_SINGLE },
  { "persistent-requests", use_persistent_requests, MPI_THREAD_SINGLE },
  { "threads", use_threads, MPI_THREAD_MULTIPLE },
  { "spawn", use_spawn, MPI_THREAD_SINGLE },
  { "io", use_io, MPI_THREAD_SINGLE },
};

static void
report (const char *family)
{
  int local_rank, n_hosts;

  MPI_Comm_rank (split_by_host (), &local_rank);
  MPI_Reduce (&(int){ local_rank == 0 }, &n_hosts, 1, MPI_INT, MPI_SUM, 0, MPI_COMM_WORLD);
  if (rank == 0)
    printf ("%s: %d ranks on %d hosts\n", family, n_ranks, n_hosts);
}

int
main (int argc, char **argv)
{
  program = argv[0];
  for (size_t i = 0; argc == 2 && i < sizeof families / sizeof *families; i++)
    {
      int provided;

      if (strcmp (argv[1], families[i].name) != 0)
        continue;
      MPI_Init_thread (NULL, NULL, families[i].thread_level, &provided);
      MPI_Comm_rank (MPI_COMM_WORLD, &rank);
      MPI_Comm_size (MPI_COMM_WORLD, &n_ranks);
      CHECK (provided >= families[i].thread_level, 1);
      CHECK (n_ranks <= MAX_RANKS, 1);
      left = (rank + n_ranks - 1) % n_ranks;
      right = (rank + 1) % n_ranks;
      families[i].use ();
      report (families[i].name);
      return MPI_Finalize ();
    }
  fputs ("usage: mpi-features FAMILY\n", stderr);
  return 2;
}
