/* Measures the network between two hosts: either as a job, or standalone over another path for
 * comparison.
 *
 *   job-network-probe                       the job: prints tcp_us and tcp_mib_s
 *   job-network-probe mpi                   any MPI job: mpi_us, mpi_mib_s, stream_mib_s
 *   job-network-probe mpi-short             the same with a tenth of the messages
 *   job-network-probe serve ADDRESS PORT    serves one connection at a time
 *   job-network-probe ADDRESS PORT          prints tcp_us and tcp_mib_s of that path
 */
#include "tests/bench/stream-measure.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <mpi.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ROUND_TRIPS 5000
#define BLOCK_ROUND_TRIPS 100
#define WARM_UP_ROUNDS 1000
#define MIB 1024
#define BLOCK_BYTES (1024 * 1024)
#define CONNECT_TIMEOUT_US 20e6

/* Participant addresses; see docs/internals/sandbox.md. */
#define JOB_NETWORK 0x0a4d0000u
#define JOB_PORT 5000

static void
fail (const char *what)
{
  perror (what);
  exit (1);
}

static struct sockaddr_in
address_of (uint32_t address, unsigned port)
{
  return (struct sockaddr_in){ .sin_family = AF_INET,
                               .sin_port = htons ((uint16_t)port),
                               .sin_addr.s_addr = htonl (address) };
}

/* Returns this host's index in the job network, or 0 outside a job. */
static unsigned
own_index (void)
{
  struct ifaddrs *all;
  unsigned index = 0;

  if (getifaddrs (&all) != 0)
    fail ("getifaddrs");
  for (struct ifaddrs *each = all; each; each = each->ifa_next)
    if (each->ifa_addr && each->ifa_addr->sa_family == AF_INET)
      {
        uint32_t address = ntohl (((struct sockaddr_in *)(void *)each->ifa_addr)->sin_addr.s_addr);
        if ((address & 0xffff0000u) == JOB_NETWORK)
          index = address & 0xffffu;
      }
  freeifaddrs (all);
  return index;
}

static int
listen_on (struct sockaddr_in address)
{
  const int on = 1;
  int fd = socket (AF_INET, SOCK_STREAM, 0);

  setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (bind (fd, (struct sockaddr *)&address, sizeof address) != 0 || listen (fd, 8) != 0)
    fail ("listen");
  return fd;
}

/* Sends a greeting byte, because a tunnel may accept a connection even if no server is
 * listening. */
static void
serve_next (int listener)
{
  int fd = accept (listener, NULL, NULL);

  if (fd < 0 || write (fd, "!", 1) != 1)
    fail ("accept");
  stream_measure_serve (fd);
  close (fd);
}

static int
connect_to (struct sockaddr_in address)
{
  double deadline_us = stream_measure_now_us () + CONNECT_TIMEOUT_US;
  char greeting;

  while (stream_measure_now_us () < deadline_us)
    {
      int fd = socket (AF_INET, SOCK_STREAM, 0);
      if (connect (fd, (struct sockaddr *)&address, sizeof address) == 0
          && read (fd, &greeting, 1) == 1)
        return fd;
      close (fd);
      usleep (10000);
    }
  fprintf (stderr, "timed out connecting to the server\n");
  exit (1);
}

static void
measure_tcp (struct sockaddr_in address)
{
  int fd = connect_to (address);

  printf ("tcp_us %.2f\n", stream_measure_latency_us (fd, ROUND_TRIPS));
  printf ("tcp_mib_s %.1f\n", stream_measure_throughput (fd, MIB));
  close (fd);
}

/* Rank 1 sends and rank 0 echoes. Returns the median, which is meaningful only on rank 1. */
static double
mpi_round_trip_us (int rank, char *data, int size, int n_rounds)
{
  static double times_us[ROUND_TRIPS];

  for (int i = 0; i < n_rounds; i++)
    {
      double start_us = stream_measure_now_us ();
      if (rank == 0)
        MPI_Recv (data, size, MPI_CHAR, 1, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
      MPI_Send (data, size, MPI_CHAR, 1 - rank, 0, MPI_COMM_WORLD);
      if (rank == 1)
        MPI_Recv (data, size, MPI_CHAR, 0, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
      times_us[i] = stream_measure_now_us () - start_us;
    }
  return stream_measure_median_us (times_us, n_rounds);
}

/* Streams in one direction. A ping-pong would overstate a rate-limited link, whose token bucket
 * refills while the sender waits. */
static double
mpi_stream_mib_s (int rank, char *data, int n_blocks)
{
  MPI_Barrier (MPI_COMM_WORLD);
  double start_us = stream_measure_now_us ();
  for (int i = 0; i < n_blocks; i++)
    if (rank == 0)
      MPI_Send (data, BLOCK_BYTES, MPI_CHAR, 1, 0, MPI_COMM_WORLD);
    else
      MPI_Recv (data, BLOCK_BYTES, MPI_CHAR, 0, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
  return n_blocks * 1e6 / (stream_measure_now_us () - start_us);
}

static void
measure_mpi (int divisor)
{
  static char data[BLOCK_BYTES];
  int rank;

  MPI_Init (NULL, NULL);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  /* Start with a barrier, as most programs do. Both ranks then connect at once, which is a hard
   * case for Open MPI. */
  MPI_Barrier (MPI_COMM_WORLD);
  mpi_round_trip_us (rank, data, 1, WARM_UP_ROUNDS / divisor);
  double small_us = mpi_round_trip_us (rank, data, 1, ROUND_TRIPS / divisor);
  double large_us = mpi_round_trip_us (rank, data, BLOCK_BYTES, BLOCK_ROUND_TRIPS / divisor);
  double stream_mib_s = mpi_stream_mib_s (rank, data, BLOCK_ROUND_TRIPS / divisor);

  if (rank == 1)
    printf ("mpi_us %.2f\nmpi_mib_s %.1f\nstream_mib_s %.1f\n", small_us, 2e6 / large_us,
            stream_mib_s);
  MPI_Finalize ();
}

/* Does not use MPI, because a rank that waits in MPI spins on the CPU. */
static void
run_as_job (void)
{
  unsigned index = own_index ();
  const char *rank_text = getenv ("OMPI_COMM_WORLD_RANK");
  int rank = rank_text ? atoi (rank_text) : -1;

  if (index == 0 || rank < 0 || rank > 1)
    {
      fprintf (stderr, "usage: infinity run --nodes 2 job-network-probe\n");
      exit (2);
    }
  if (rank == 0)
    serve_next (listen_on (address_of (INADDR_ANY, JOB_PORT)));
  else
    /* Rank 0 runs on the previous participant. */
    measure_tcp (address_of (JOB_NETWORK | (index - 1), JOB_PORT));
}

int
main (int argc, char **argv)
{
  signal (SIGPIPE, SIG_IGN);
  if (argc == 4 && strcmp (argv[1], "serve") == 0)
    {
      int listener = listen_on (address_of (ntohl (inet_addr (argv[2])), (unsigned)atoi (argv[3])));
      while (1)
        serve_next (listener);
    }
  else if (argc == 2 && strcmp (argv[1], "mpi") == 0)
    measure_mpi (1);
  else if (argc == 2 && strcmp (argv[1], "mpi-short") == 0)
    measure_mpi (10);
  else if (argc == 3)
    measure_tcp (address_of (ntohl (inet_addr (argv[1])), (unsigned)atoi (argv[2])));
  else
    run_as_job ();
  return 0;
}
