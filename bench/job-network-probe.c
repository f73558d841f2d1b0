/* Measures the network between two hosts: as a job on two of them, or by itself as either end of
 * another path between them, to compare.
 *
 *   job-network-probe                       the job: prints tcp_us and tcp_mib_s
 *   job-network-probe mpi                   any MPI job: mpi_us, mpi_mib_s, stream_mib_s
 *   job-network-probe serve ADDRESS PORT    answers, one connection after the other
 *   job-network-probe ADDRESS PORT          prints tcp_us and tcp_mib_s of that path
 */
#include "bench/stream-measure.h"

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

/* docs/sandbox.md: where the participants are. */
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

/* The index of the host that this runs on; 0 outside of a job network. */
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

/* Who accepts says so with a byte: something in between may accept where nobody listens. */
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
  fprintf (stderr, "nobody answers at the other end\n");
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

/* Rank 1 measures, rank 0 answers. Returns: the median, of use to rank 1 only */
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

/* One way without a pause: a link of limited rate saves up while a ping-pong waits for its answer.
 */
static double
mpi_stream_mib_s (int rank, char *data)
{
  MPI_Barrier (MPI_COMM_WORLD);
  double start_us = stream_measure_now_us ();
  for (int i = 0; i < BLOCK_ROUND_TRIPS; i++)
    if (rank == 0)
      MPI_Send (data, BLOCK_BYTES, MPI_CHAR, 1, 0, MPI_COMM_WORLD);
    else
      MPI_Recv (data, BLOCK_BYTES, MPI_CHAR, 0, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
  return BLOCK_ROUND_TRIPS * 1e6 / (stream_measure_now_us () - start_us);
}

static void
measure_mpi (void)
{
  static char data[BLOCK_BYTES];
  int rank;

  MPI_Init (NULL, NULL);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  /* As most programs begin: both ranks dial at once, which Open MPI takes badly. */
  MPI_Barrier (MPI_COMM_WORLD);
  mpi_round_trip_us (rank, data, 1, WARM_UP_ROUNDS);
  double small_us = mpi_round_trip_us (rank, data, 1, ROUND_TRIPS);
  double large_us = mpi_round_trip_us (rank, data, BLOCK_BYTES, BLOCK_ROUND_TRIPS);
  double stream_mib_s = mpi_stream_mib_s (rank, data);

  if (rank == 1)
    printf ("mpi_us %.2f\nmpi_mib_s %.1f\nstream_mib_s %.1f\n", small_us, 2e6 / large_us,
            stream_mib_s);
  MPI_Finalize ();
}

/* Without MPI, since a rank that waits in it would take the processor. */
static void
be_the_job (void)
{
  unsigned index = own_index ();
  const char *rank_text = getenv ("OMPI_COMM_WORLD_RANK");
  int rank = rank_text ? atoi (rank_text) : -1;

  if (index == 0 || rank < 0 || rank > 1)
    {
      fprintf (stderr, "to be run by: infinity run --nodes 2 job-network-probe\n");
      exit (2);
    }
  if (rank == 0)
    serve_next (listen_on (address_of (INADDR_ANY, JOB_PORT)));
  else
    /* rank 0's host is the participant before this one */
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
    measure_mpi ();
  else if (argc == 3)
    measure_tcp (address_of (ntohl (inet_addr (argv[1])), (unsigned)atoi (argv[2])));
  else
    be_the_job ();
  return 0;
}
