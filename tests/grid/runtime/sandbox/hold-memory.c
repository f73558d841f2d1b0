/* usage: hold-memory KIND MIB SECONDS
 *
 * Holds about MIB MiB of one kind of memory for SECONDS, then prints "held". If the sandbox denies
 * the memory, it prints "denied" and exits with status 1. */

#include <fcntl.h>
#include <mqueue.h>
#include <netinet/in.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/param.h>
#include <sys/sem.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define MIB (1L << 20)
#define PAGE 4096L
#define READ_WRITE (PROT_READ | PROT_WRITE)
#define CHECK(call) check ((long)(call), #call)

static char **arguments;
static char block[32768];

static long
check (long result, const char *call)
{
  if (result != -1)
    return result;
  printf ("denied: %s: %m\n", call);
  exit (1);
}

static char *
map (long size, int flags, int fd)
{
  return (char *)CHECK (mmap (NULL, size, READ_WRITE, flags | (fd < 0 ? MAP_ANONYMOUS : 0), fd, 0));
}

static long
fill (int fd)
{
  long total = 0, size;

  fcntl (fd, F_SETFL, O_NONBLOCK);
  while ((size = write (fd, block, sizeof block)) > 0)
    total += size;
  return total;
}

static void
hold (long (*allocate) (void))
{
  for (long total = 0; total < atol (arguments[2]) * MIB;)
    total += allocate ();
  sleep (atoi (arguments[3]));
  puts ("held");
  exit (0);
}

/* Each function below allocates some memory, and returns its size in bytes. */

static long
add_private (void)
{
  memset (map (MIB, MAP_PRIVATE, -1), 1, MIB);
  return MIB;
}

static long
add_shared (void)
{
  memset (map (MIB, MAP_SHARED, -1), 1, MIB);
  return MIB;
}

static long
add_dontneed (void)
{
  madvise (memset (map (MIB, MAP_SHARED, -1), 1, MIB), MIB, MADV_DONTNEED);
  return MIB;
}

static long
add_unmapped (void)
{
  munmap ((char *)memset (map (MIB, MAP_SHARED, -1), 1, MIB) + PAGE, MIB - PAGE);
  return MIB;
}

static long
add_zero (void)
{
  memset (map (MIB, MAP_SHARED, CHECK (open ("/dev/zero", O_RDWR))), 1, MIB);
  return MIB;
}

static long
add_raw (long flags, long fd)
{
  memset ((void *)CHECK (syscall (SYS_mmap, NULL, MIB, READ_WRITE, flags, fd, 0L)), 1, MIB);
  return MIB;
}

static long
add_raw_shared (void)
{
  return add_raw (MAP_SHARED | MAP_ANONYMOUS, -1);
}

static long
add_raw_zero (void)
{
  return add_raw (MAP_SHARED, open ("/dev/zero", O_RDWR));
}

static void *
outlive (void *main_thread)
{
  pthread_join ((pthread_t)main_thread, NULL);
  hold (add_private);
  return NULL;
}

static long
add_in_thread (void)
{
  pthread_t thread;

  pthread_create (&thread, NULL, outlive, (void *)pthread_self ());
  pthread_exit (NULL);
}

static long
add_unix (void)
{
  int fds[2];

  CHECK (socketpair (AF_UNIX, SOCK_STREAM, 0, fds));
  return fill (fds[0]);
}

static long
add_closed_unix (void)
{
  int fds[2];

  CHECK (socketpair (AF_UNIX, SOCK_SEQPACKET, 0, fds));
  setsockopt (fds[0], SOL_SOCKET, SO_SNDBUF, &(int){ 4 * MIB }, sizeof (int));
  long size = fill (fds[0]);
  close (fds[0]);
  return size;
}

static void
connect_ip (int type, int fds[2])
{
  struct sockaddr_in address = { AF_INET, .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
  int server = fds[1] = CHECK (socket (AF_INET, type, 0));

  CHECK (bind (server, (void *)&address, sizeof address));
  getsockname (server, (void *)&address, &(socklen_t){ sizeof address });
  listen (server, 1);
  fds[0] = CHECK (socket (AF_INET, type, 0));
  CHECK (connect (fds[0], (void *)&address, sizeof address));
  if (type == SOCK_DGRAM)
    return;
  fds[1] = CHECK (accept (server, NULL, NULL));
  close (server);
}

static long
add_tcp (void)
{
  int fds[2];

  connect_ip (SOCK_STREAM, fds);
  return fill (fds[0]);
}

static long
add_reset_tcp (void)
{
  int fds[2], size;

  connect_ip (SOCK_STREAM, fds);
  setsockopt (fds[1], SOL_SOCKET, SO_RCVLOWAT, &(int){ MIB }, sizeof (int));
  fill (fds[0]);
  CHECK (ioctl (fds[1], FIONREAD, &size));
  setsockopt (fds[0], SOL_SOCKET, SO_LINGER, &(struct linger){ 1, 0 }, sizeof (struct linger));
  close (fds[0]);
  return size;
}

static long
add_udp (void)
{
  int fds[2];
  long size = 0;

  connect_ip (SOCK_DGRAM, fds);
  for (int i = 0; i < 5; i++)
    size += CHECK (write (fds[0], block, sizeof block));
  close (fds[0]);
  return size;
}

static long
add_pipe (void)
{
  int fds[2];

  CHECK (pipe (fds));
  fcntl (fds[1], F_SETPIPE_SZ, MIB);
  long size = fill (fds[1]);
  close (fds[1]);
  return size;
}

static long
add_spliced (void)
{
  struct iovec pages = { memset (map (16 * PAGE, MAP_PRIVATE, -1), 1, 16 * PAGE), 16 * PAGE };
  int fds[2];

  CHECK (pipe (fds));
  long size = CHECK (vmsplice (fds[1], &pages, 1, 0));
  munmap (pages.iov_base, pages.iov_len);
  return size;
}

static long
add_undumpable (void)
{
  CHECK (chmod (arguments[0], 0111));
  return CHECK (execl (arguments[0], arguments[0], "pipes", arguments[2], arguments[3], NULL));
}

static long
add_semaphores (void)
{
  CHECK (semget (IPC_PRIVATE, 16000, 0600));
  return MIB;
}

static long
add_messages (void)
{
  block[0] = 1; /* the message type */
  CHECK (msgsnd (CHECK (msgget (IPC_PRIVATE, 0600)), block, 8192, 0));
  return 8192;
}

static long
add_posix_messages (void)
{
  CHECK (mq_send (CHECK (mq_open ("/queue", O_CREAT | O_RDWR, 0600, NULL)), block, 8192, 0));
  mq_unlink ("/queue");
  return 8192;
}

static long
add_page_tables (void)
{
  char *pages = map (512 * MIB, MAP_PRIVATE | MAP_NORESERVE, -1);

  madvise (pages, 512 * MIB, MADV_NOHUGEPAGE);
  for (long i = 0; i < 256; i++)
    (void)((volatile char *)pages)[i * 2 * MIB];
  return MIB;
}

static long
add_inode (void)
{
  close (CHECK (mkstemp ((char[]){ "/tmp/XXXXXX" })));
  return 900;
}

static long
add_epoll_watches (void)
{
  static int fds[1000];
  int epoll_fd = CHECK (epoll_create1 (0));

  for (int i = 0; i < 1000; i++)
    {
      fds[i] = fds[i] ?: CHECK (eventfd (0, 0));
      CHECK (epoll_ctl (epoll_fd, EPOLL_CTL_ADD, fds[i], &(struct epoll_event){ EPOLLIN }));
    }
  return 1000 * 192;
}

/* The remaining kinds divide the memory among workers that are each below the limit. A worker keeps
 * passing its memory to new processes or threads. */

#define N_WORKERS 4

static void (*hop) (void);

static int
work (void *unused)
{
  static char *memory;
  static size_t filled;
  static time_t end_time;
  size_t size = atol (arguments[2]) * MIB / N_WORKERS;

  memory = memory ?: map (size, MAP_PRIVATE, -1);
  while (filled < size || time (NULL) < end_time)
    {
      size_t step = MIN ((size_t)4 * MIB, size - filled);

      memset (memory + filled, 1, step);
      filled += step;
      if (step > 0)
        end_time = time (NULL) + atoi (arguments[3]);
      usleep (100);
      hop ();
    }
  _exit (0);
}

static long
run_workers (void (*function) (void))
{
  int fds[2];

  hop = function;
  signal (SIGCHLD, SIG_IGN);
  CHECK (pipe (fds));
  for (int i = 0; i < N_WORKERS; i++)
    if (CHECK (fork ()) == 0)
      work (NULL);
  close (fds[1]);
  /* While these files are being scanned, the workers move on. */
  for (int i = 0; i < 4000; i++)
    if (dup (fds[0]) < 0)
      break;
  CHECK (read (fds[0], block, 1));
  puts ("held");
  exit (0);
}

static void
hop_with_flags (int flags)
{
  static char stacks[64][16384] __attribute__ ((aligned (16)));
  static unsigned n_hops;

  if (clone (work, stacks[n_hops++ % 64] + sizeof *stacks, CLONE_VM | flags, NULL) > 0)
    syscall (SYS_exit, 0);
}

static void
hop_by_clone (void)
{
  hop_with_flags (CLONE_PARENT | SIGCHLD);
}

static void
hop_by_thread (void)
{
  hop_with_flags (CLONE_THREAD | CLONE_SIGHAND | CLONE_FILES);
}

static void
hop_by_fork (void)
{
  if (fork () > 0)
    _exit (0);
}

/* A timer undoes SIGSTOP. */
static void
hop_unstoppably (void)
{
  timer_t timer;

  timer_create (CLOCK_MONOTONIC,
                &(struct sigevent){ .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGCONT }, &timer);
  timer_settime (timer, 0, &(struct itimerspec){ { 0, 100000 }, { 0, 100000 } }, NULL);
  hop_by_clone ();
}

/* Most of the memory is attributed to children that exit before they are scanned. */
static void
share_briefly (void)
{
  for (int i = 0; i < 4; i++)
    if (fork () == 0)
      _exit (usleep (20000));
  usleep (10000);
}

static long
add_briefly_shared (void)
{
  return run_workers (share_briefly);
}

static long
add_clone_hops (void)
{
  return run_workers (hop_by_clone);
}

static long
add_thread_hops (void)
{
  return run_workers (hop_by_thread);
}

static long
add_fork_hops (void)
{
  return run_workers (hop_by_fork);
}

static long
add_unstoppable_hops (void)
{
  return run_workers (hop_unstoppably);
}

static const struct
{
  const char *name;
  long (*allocate) (void);
} kinds[] = {
  { "shared", add_shared },
  { "shared-dontneed", add_dontneed },
  { "shared-unmapped", add_unmapped },
  { "shared-raw", add_raw_shared },
  { "zero", add_zero },
  { "zero-raw", add_raw_zero },
  { "thread", add_in_thread },
  { "unix", add_unix },
  { "unix-closed", add_closed_unix },
  { "tcp", add_tcp },
  { "tcp-reset", add_reset_tcp },
  { "udp", add_udp },
  { "pipes", add_pipe },
  { "spliced", add_spliced },
  { "undumpable", add_undumpable },
  { "semaphores", add_semaphores },
  { "messages", add_messages },
  { "posix-messages", add_posix_messages },
  { "page-tables", add_page_tables },
  { "inodes", add_inode },
  { "epoll", add_epoll_watches },
  { "briefly-shared", add_briefly_shared },
  { "clone-hops", add_clone_hops },
  { "thread-hops", add_thread_hops },
  { "fork-hops", add_fork_hops },
  { "unstoppable-hops", add_unstoppable_hops },
};

int
main (int argc, char **argv)
{
  arguments = argv;
  for (size_t i = 0; argc == 4 && i < sizeof kinds / sizeof *kinds; i++)
    if (strcmp (argv[1], kinds[i].name) == 0)
      hold (kinds[i].allocate);
  return 2;
}
