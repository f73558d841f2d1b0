/* infinity-chat-rank 0|1: one node's half of an MPI pair. It launches a copy of itself, without
 * arguments, as that rank. The rank forwards bytes between its node and the other rank.
 *
 *   guest's infinityd ── socket ── rank ══ MPI ══ rank ── socket ── server's infinityd
 *
 * Standard input is the socket to the node, where a first byte reports that the ranks are
 * connected. Standard output is a socket to the other launcher. The program exits when either node
 * closes its socket.
 *
 * Open MPI's blocking calls busy-wait. This program polls Open MPI's sockets instead and calls
 * MPI only when one is readable, so an idle rank uses no CPU and messages are not delayed by a
 * timer.
 *
 * The exit status is 0 after a normal end, and 1 if the rank could not connect. */

#include "grid/chat/rank/inf-pair-launcher.h"
#include "grid/chat/rank/inf-rank-limits.h"

#include <arpa/inet.h>
#include <errno.h>
#include <mpi.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHUNK_SIZE_BYTES 65536
#define MAX_UNCONFIRMED 16
#define MAX_SOCKETS 16
/* The delay from the last activity to a scan for new sockets of Open MPI. */
#define RESCAN_MS 500
#define IDLE_RESCAN_MS 60000
/* The interval for retrying a send, in case one of Open MPI's sockets was full. */
#define SEND_RETRY_MS 20
enum
{
  TAG_DATA,
  TAG_END,
};

typedef struct
{
  int wire_fd;
  int other;                              /* the number of the other rank */
  struct pollfd sockets[1 + MAX_SOCKETS]; /* the socket to infinityd, then Open MPI's sockets */
  nfds_t n_sockets;

  char out[CHUNK_SIZE_BYTES]; /* data being sent to the other rank */
  MPI_Request sending;
  unsigned n_sent;
  char in[CHUNK_SIZE_BYTES]; /* data received from the other rank */
  MPI_Request receiving;
  size_t n_in; /* bytes of `in` to write to infinityd's socket */
  size_t n_written;
  int is_over;
} Rank;

/* Returns whether @fd connects to another rank. Open MPI owns all of this process's TCP sockets,
 * and those not on loopback lead to other ranks. */
static int
is_mpi_socket (int fd)
{
  struct sockaddr_storage address;
  socklen_t length = sizeof address;
  int type = 0;
  socklen_t type_length = sizeof type;

  if (getsockopt (fd, SOL_SOCKET, SO_TYPE, &type, &type_length) != 0 || type != SOCK_STREAM
      || getsockname (fd, (struct sockaddr *)&address, &length) != 0
      || address.ss_family != AF_INET)
    return 0;
  return ntohl (((struct sockaddr_in *)&address)->sin_addr.s_addr) >> 24 != 127;
}

static void
find_sockets (Rank *rank)
{
  rank->n_sockets = 1;
  for (int fd = 3; fd < INF_RANK_MAX_FILES && rank->n_sockets < 1 + MAX_SOCKETS; fd++)
    if (fd != rank->wire_fd && is_mpi_socket (fd))
      rank->sockets[rank->n_sockets++] = (struct pollfd){ .fd = fd, .events = POLLIN };
}

/* Waits for @request like MPI_Wait(), for use outside the poll() loop. It sleeps between calls
 * of MPI_Test(), because busy-waiting would take CPU time from the infinityd processes that
 * forward the awaited message. */
static void
await_request (MPI_Request *request)
{
  for (int is_done, pause_ms = 1;; pause_ms += pause_ms < SEND_RETRY_MS)
    {
      MPI_Test (request, &is_done, MPI_STATUS_IGNORE);
      if (is_done)
        return;
      poll (NULL, 0, pause_ms);
    }
}

/* Reads data from infinityd and sends it to the other rank. Only one MPI message is in flight at
 * a time. Further data stays in the socket, which slows the sender down. Every
 * MAX_UNCONFIRMED-th send is synchronous, because Open MPI would otherwise buffer any number of
 * small messages at the receiver. */
static void
read_wire (Rank *rank)
{
  ssize_t size = read (rank->wire_fd, rank->out, sizeof rank->out);

  if (size < 0 && errno == EINTR)
    return;
  if (size > 0 && ++rank->n_sent % MAX_UNCONFIRMED != 0)
    MPI_Isend (rank->out, (int)size, MPI_BYTE, rank->other, TAG_DATA, MPI_COMM_WORLD,
               &rank->sending);
  else if (size > 0)
    MPI_Issend (rank->out, (int)size, MPI_BYTE, rank->other, TAG_DATA, MPI_COMM_WORLD,
                &rank->sending);
  else
    {
      MPI_Isend (NULL, 0, MPI_BYTE, rank->other, TAG_END, MPI_COMM_WORLD, &rank->sending);
      await_request (&rank->sending);
      rank->is_over = 1;
    }
}

static void
receive (Rank *rank)
{
  MPI_Irecv (rank->in, sizeof rank->in, MPI_BYTE, rank->other, MPI_ANY_TAG, MPI_COMM_WORLD,
             &rank->receiving);
}

static void
write_wire (Rank *rank)
{
  ssize_t size = send (rank->wire_fd, rank->in + rank->n_written, rank->n_in - rank->n_written,
                       MSG_DONTWAIT | MSG_NOSIGNAL);

  /* After an error, infinityd has closed the socket, and the next read sees its end. */
  if (size < 0 && errno != EAGAIN && errno != EINTR)
    {
      rank->n_in = 0;
      rank->n_written = 0;
    }
  else if (size > 0)
    rank->n_written += (size_t)size;
  if (rank->n_written < rank->n_in)
    return;
  rank->n_in = 0;
  rank->n_written = 0;
  receive (rank);
}

/* Returns whether a send or a receive completed. */
static int
test_messages (Rank *rank)
{
  MPI_Status status;
  int is_sent = 0, is_received = 0, is_there, size;

  /* Let Open MPI drain its sockets even when no request is active. */
  if (rank->sending == MPI_REQUEST_NULL && rank->receiving == MPI_REQUEST_NULL)
    MPI_Iprobe (rank->other, MPI_ANY_TAG, MPI_COMM_WORLD, &is_there, MPI_STATUS_IGNORE);
  if (rank->sending != MPI_REQUEST_NULL)
    MPI_Test (&rank->sending, &is_sent, MPI_STATUS_IGNORE);
  if (rank->receiving != MPI_REQUEST_NULL)
    MPI_Test (&rank->receiving, &is_received, &status);
  if (!is_received)
    return is_sent;
  if (status.MPI_TAG == TAG_END)
    rank->is_over = 1;
  else
    {
      MPI_Get_count (&status, MPI_BYTE, &size);
      rank->n_in = (size_t)size;
      write_wire (rank);
    }
  return 1;
}

/* Returns whether Open MPI has closed one of the polled sockets. If both ranks connect at the
 * same time, Open MPI closes one of the two connections. */
static int
has_closed_one (const Rank *rank)
{
  for (nfds_t i = 1; i < rank->n_sockets; i++)
    if (rank->sockets[i].revents & POLLNVAL)
      return 1;
  return 0;
}

static void
forward (Rank *rank)
{
  int idle_ms = RESCAN_MS;

  receive (rank);
  while (!rank->is_over)
    {
      while (test_messages (rank) && !rank->is_over)
        ;
      if (rank->is_over)
        break;
      rank->sockets[0].events
          = (short)((rank->sending == MPI_REQUEST_NULL ? POLLIN : 0) | (rank->n_in ? POLLOUT : 0));
      /* Leave infinityd's socket out of the poll while an MPI send is in flight. If infinityd
       * has hung up, its remaining data is read afterwards. */
      rank->sockets[0].fd = rank->sockets[0].events ? rank->wire_fd : -1;
      int n = poll (rank->sockets, rank->n_sockets,
                    rank->sending == MPI_REQUEST_NULL ? idle_ms : SEND_RETRY_MS);
      idle_ms = n == 0 ? IDLE_RESCAN_MS : RESCAN_MS;
      if (n == 0 || (n > 0 && has_closed_one (rank)))
        find_sockets (rank);
      else if (n > 0 && rank->sockets[0].revents & POLLOUT)
        write_wire (rank);
      else if (n > 0 && rank->sockets[0].revents && rank->sending == MPI_REQUEST_NULL)
        read_wire (rank);
      else if (n > 0 && rank->sockets[0].revents)
        rank->is_over = 1; /* infinityd hung up during a send */
    }
}

static int
run_rank (void)
{
  static Rank rank = { .wire_fd = STDIN_FILENO };
  int index, n_ranks;
  char greeting = 0, reply;

  if (dup2 (STDERR_FILENO, STDOUT_FILENO) < 0 || !inf_rank_limits_apply (INF_RANK_CPU_S))
    return 1;
  MPI_Init (NULL, NULL);
  MPI_Comm_rank (MPI_COMM_WORLD, &index);
  MPI_Comm_size (MPI_COMM_WORLD, &n_ranks);
  if (n_ranks != 2)
    return 1;
  rank.other = 1 - index;
  MPI_Irecv (&reply, 1, MPI_BYTE, rank.other, TAG_DATA, MPI_COMM_WORLD, &rank.receiving);
  MPI_Isend (&greeting, 1, MPI_BYTE, rank.other, TAG_DATA, MPI_COMM_WORLD, &rank.sending);
  await_request (&rank.sending);
  await_request (&rank.receiving);
  /* Exchanging the first message has made Open MPI connect the ranks, so its sockets exist now. */
  find_sockets (&rank);
  if (send (rank.wire_fd, &greeting, 1, MSG_NOSIGNAL) != 1)
    return 1;
  forward (&rank);
  return 0;
}

static int
run_launcher (unsigned rank, char *program)
{
  pid_t pid = inf_pair_launcher_start (rank, program);
  int status;

  if (pid < 0 || !inf_rank_limits_apply (INF_RANK_LAUNCHER_CPU_S))
    return 1;
  inf_pair_launcher_serve (STDOUT_FILENO);
  return waitpid (pid, &status, 0) != pid || status != 0;
}

int
main (int argc, char **argv)
{
  /* MPI_Finalize() would wait for the other rank, which may never respond. */
  _exit (argc > 1 ? run_launcher (strcmp (argv[1], "0") != 0, argv[0]) : run_rank ());
}
