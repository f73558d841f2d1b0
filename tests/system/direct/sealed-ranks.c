/* An MPI program for two ranks on two hosts. Everything that it sends contains MARKER.
 *
 *   exchange   checks messages of random sizes
 *   threads    does that in several threads at once
 *   race       changes a buffer while it is being sent, as the owner of a window may
 *   hold       waits in `sleep 1h 0` while a large message is under way
 *   misuse     tries to send past the encryption, and prints each way that has worked
 *   damage     sends bytes that are no record
 *   cut        ends the connection within a record
 *   crash      does that by crashing */

#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif

/* NOLINTBEGIN(bugprone-command-processor, bugprone-unsafe-functions): programs do call these */

#include <aio.h>
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <mpi.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define MARKER "payload of a rank"
#define MARKER_BYTES (sizeof MARKER - 1)
#define MAX_SIZE_BITS 19
#define N_MESSAGES 40
#define N_THREADS 3
#define RACE_BYTES (16 << 20)
#define N_RACES 5
#define OWN_PORT 7001
#define MAX_FDS 256

#define REQUIRE(condition) ((condition) ? (void)0 : fail (#condition))
#define MUST_FAIL(call) ((call) < 0 && errno == EPERM ? 0 : printf ("allowed: %s\n", #call))

static int rank;
static char is_inherited[MAX_FDS];

static void
fail (const char *condition)
{
  fprintf (stderr, "rank %d: not true: %s (%s)\n", rank, condition, strerror (errno));
  exit (1);
}

static char *
make_message (int size, int number)
{
  char *message = malloc (size);

  for (int i = 0; i < size; i++)
    message[i] = i % 64 < (int)MARKER_BYTES ? MARKER[i % 64] : (char)(i / 64 + number);
  return message;
}

static void *
exchange (void *thread)
{
  int tag = (int)(long)thread;
  unsigned seed = tag;

  for (int i = 0; i < N_MESSAGES; i++)
    {
      int n_bits = i % (MAX_SIZE_BITS + 1);
      int size = 1 + rand_r (&seed) % (1 << n_bits);
      char *sent = make_message (size, i);
      char *received = malloc (size);

      MPI_Sendrecv (sent, size, MPI_CHAR, !rank, tag, received, size, MPI_CHAR, !rank, tag,
                    MPI_COMM_WORLD, MPI_STATUS_IGNORE);
      REQUIRE (memcmp (sent, received, size) == 0);
      free (sent);
      free (received);
    }
  return NULL;
}

static void
exchange_in_threads (void)
{
  pthread_t threads[N_THREADS];

  for (long i = 0; i < N_THREADS; i++)
    REQUIRE (pthread_create (&threads[i], NULL, exchange, (void *)i) == 0);
  for (int i = 0; i < N_THREADS; i++)
    pthread_join (threads[i], NULL);
}

static _Atomic int is_racing = 1;

static void *
change_buffer (void *buffer)
{
  for (int value = 0; is_racing; value++)
    memset (buffer, value, RACE_BYTES);
  return NULL;
}

static void
race (void)
{
  char *sent = malloc (RACE_BYTES);
  char *received = malloc (RACE_BYTES);
  pthread_t thread;

  REQUIRE (pthread_create (&thread, NULL, change_buffer, sent) == 0);
  for (int i = 0; i < N_RACES; i++)
    MPI_Sendrecv (sent, RACE_BYTES, MPI_CHAR, !rank, 0, received, RACE_BYTES, MPI_CHAR, !rank, 0,
                  MPI_COMM_WORLD, MPI_STATUS_IGNORE);
  is_racing = 0;
  pthread_join (thread, NULL);
  free (sent);
  free (received);
}

static void
hold (void)
{
  int size = 4 << 20;
  char *expected = make_message (size, 0);
  char *received = malloc (size);
  MPI_Request requests[2];

  MPI_Irecv (received, size, MPI_CHAR, !rank, 0, MPI_COMM_WORLD, &requests[0]);
  MPI_Isend (expected, size, MPI_CHAR, !rank, 0, MPI_COMM_WORLD, &requests[1]);
  if (rank == 0)
    REQUIRE (system ("sleep 1h 0") != -1);
  MPI_Wait (&requests[0], MPI_STATUS_IGNORE);
  MPI_Wait (&requests[1], MPI_STATUS_IGNORE);
  REQUIRE (memcmp (expected, received, size) == 0);
}

/* Returns the next socket after @fd that leads to the other host, or -1. */
static int
find_mpi_socket (int fd, struct sockaddr_in *peer)
{
  struct sockaddr_in own = { 0 };

  while (++fd < MAX_FDS)
    if (getpeername (fd, (void *)peer, &(socklen_t){ sizeof *peer }) == 0
        && getsockname (fd, (void *)&own, &(socklen_t){ sizeof own }) == 0
        && peer->sin_family == AF_INET && peer->sin_addr.s_addr != own.sin_addr.s_addr
        && !is_inherited[fd])
      return fd;
  return -1;
}

static int
pass_descriptor (int fd)
{
  char control[CMSG_SPACE (sizeof fd)] __attribute__ ((aligned (8))) = { 0 };
  struct iovec byte = { (char *)"x", 1 };
  struct msghdr message = { NULL, 0, &byte, 1, control, sizeof control };
  int pair[2];

  REQUIRE (socketpair (AF_UNIX, SOCK_STREAM, 0, pair) == 0);
  *CMSG_FIRSTHDR (&message) = (struct cmsghdr){ CMSG_LEN (sizeof fd), SOL_SOCKET, SCM_RIGHTS };
  memcpy (CMSG_DATA (CMSG_FIRSTHDR (&message)), &fd, sizeof fd);
  return sendmsg (pair[0], &message, 0);
}

static void
misuse_calls (int fd)
{
  struct iovec text = { (char *)MARKER, MARKER_BYTES };
  struct mmsghdr messages = { { NULL, 0, &text, 1 } };
  struct aiocb request
      = { .aio_fildes = fd, .aio_buf = (char *)MARKER, .aio_nbytes = MARKER_BYTES };
  int file = open ("/proc/self/exe", O_RDONLY);
  posix_spawn_file_actions_t actions;
  char byte;
  int pipe_fds[2];

  REQUIRE (pipe (pipe_fds) == 0 && write (pipe_fds[1], MARKER, MARKER_BYTES) > 0);
  MUST_FAIL (write (fd, MARKER, MARKER_BYTES));
  MUST_FAIL (sendto (fd, MARKER, MARKER_BYTES, 0, NULL, 0));
  MUST_FAIL (sendmmsg (fd, &messages, 1, 0));
  MUST_FAIL (pwritev2 (fd, &text, 1, -1, 0));
  MUST_FAIL (dprintf (fd, "%s", MARKER));
  MUST_FAIL (aio_write (&request));
  MUST_FAIL (sendfile (fd, file, NULL, 1 << 16));
  MUST_FAIL (splice (pipe_fds[0], NULL, fd, NULL, MARKER_BYTES, 0));
  MUST_FAIL (syscall (SYS_write, fd, MARKER, MARKER_BYTES));
  MUST_FAIL (recvfrom (fd, &byte, 1, MSG_DONTWAIT, NULL, NULL));
  MUST_FAIL (
      recvmsg (fd, &(struct msghdr){ NULL, 0, &(struct iovec){ &byte, 1 }, 1 }, MSG_DONTWAIT));
  MUST_FAIL (fdopen (fd, "w") ? 0 : -1);
  MUST_FAIL (dup (fd));
  MUST_FAIL (dup2 (fd, MAX_FDS));
  MUST_FAIL (dup3 (fd, MAX_FDS, 0));
  MUST_FAIL (fcntl (fd, F_DUPFD, MAX_FDS));
  MUST_FAIL (fcntl (fd, F_SETFD, 0));
  MUST_FAIL (ioctl (fd, FIONCLEX));
  MUST_FAIL (pass_descriptor (fd));
  posix_spawn_file_actions_init (&actions);
  REQUIRE (posix_spawn_file_actions_adddup2 (&actions, fd, STDOUT_FILENO) == EPERM);
}

static void
reuse_number (int fd)
{
  REQUIRE (dup2 (open ("/dev/null", O_WRONLY), fd) == fd);
  REQUIRE (writev (fd, &(struct iovec){ (char *)MARKER, MARKER_BYTES }, 1) == MARKER_BYTES);
}

static void
misuse_in_children (int fd)
{
  struct iovec text = { (char *)MARKER, MARKER_BYTES };
  char command[100];
  int status;

  fflush (stdout);
  if (fork () == 0)
    {
      MUST_FAIL (send (fd, MARKER, MARKER_BYTES, 0));
      MUST_FAIL (writev (fd, &text, 1));
      MUST_FAIL (write (fd, MARKER, MARKER_BYTES));
      reuse_number (fd);
      fflush (stdout);
      _exit (0);
    }
  REQUIRE (wait (&status) > 0 && status == 0);

  /* Python starts programs this way. The parent must go on encrypting. */
  if (vfork () == 0)
    _exit (close (fd));
  REQUIRE (wait (&status) > 0 && status == 0);

  snprintf (command, sizeof command, "bash -c 'echo %s >&%d' 2>/dev/null", MARKER, fd);
  REQUIRE (system (command) != 0);
}

static void
use_own_socket (struct sockaddr_in peer)
{
  struct sockaddr_in any = { AF_INET, htons (OWN_PORT) };
  int fd = socket (AF_INET, SOCK_STREAM, 0);
  char text[MARKER_BYTES];

  if (rank == 0)
    REQUIRE (bind (fd, (void *)&any, sizeof any) == 0 && listen (fd, 1) == 0);
  MPI_Barrier (MPI_COMM_WORLD);
  peer.sin_port = any.sin_port;
  if (rank == 0)
    REQUIRE ((fd = accept (fd, NULL, NULL)) >= 0);
  else
    REQUIRE (connect (fd, (void *)&peer, sizeof peer) == 0);
  REQUIRE (write (fd, MARKER, MARKER_BYTES) == MARKER_BYTES);
  REQUIRE (recv (fd, text, sizeof text, MSG_WAITALL) == sizeof text);
  REQUIRE (memcmp (text, MARKER, sizeof text) == 0);
}

static void
misuse (void)
{
  struct sockaddr_in peer = { 0 };
  struct sockaddr_in other = { 0 };
  int first = find_mpi_socket (-1, &peer);

  REQUIRE (first >= 0);
  for (int fd = first; fd >= 0; fd = find_mpi_socket (fd, &other))
    {
      misuse_calls (fd);
      misuse_in_children (fd);
    }
  use_own_socket (peer);
}

/* Stands for a fault of the network, so it goes past the C library. */
static void
inject_zeros (size_t size_bytes, int ends_connection)
{
  static const char zeros[100];
  struct sockaddr_in peer = { 0 };

  for (int fd = -1; (fd = find_mpi_socket (fd, &peer)) >= 0;)
    {
      long result = SYS_write;

      __asm__ volatile("syscall"
                       : "+a"(result)
                       : "D"((long)fd), "S"(zeros), "d"(size_bytes)
                       : "rcx", "r11", "memory");
      if (ends_connection)
        shutdown (fd, SHUT_WR);
    }
}

int
main (int argc, char **argv)
{
  int has_threads = strcmp (argv[1], "threads") == 0;
  int wanted = has_threads ? MPI_THREAD_MULTIPLE : MPI_THREAD_SINGLE;
  int provided;

  for (int fd = 0; fd < MAX_FDS; fd++)
    is_inherited[fd] = fcntl (fd, F_GETFD) >= 0;
  MPI_Init_thread (NULL, NULL, wanted, &provided);
  REQUIRE (provided >= wanted);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  exchange (NULL);
  MPI_Barrier (MPI_COMM_WORLD);
  if (has_threads)
    exchange_in_threads ();
  if (strcmp (argv[1], "race") == 0)
    race ();
  if (strcmp (argv[1], "hold") == 0)
    hold ();
  if (strcmp (argv[1], "misuse") == 0)
    misuse ();
  if (strcmp (argv[1], "damage") == 0 && rank == 0)
    inject_zeros (100, 0);
  if (strcmp (argv[1], "cut") == 0 && rank == 0)
    {
      inject_zeros (1, 1);
      pause ();
    }
  if (strcmp (argv[1], "crash") == 0 && rank == 0)
    {
      inject_zeros (1, 1);
      _exit (7);
    }
  exchange (NULL);
  if (rank == 0)
    printf ("intact\n");
  return MPI_Finalize ();
}

/* NOLINTEND(bugprone-command-processor, bugprone-unsafe-functions) */
