/* disk-hog MODE MIB: allocates disk space in the working directory and hides it as MODE says. Then
 * it prints a line, and exits after a minute. */

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHECK(condition) ((condition) ? (void)0 : err (1, "%s", #condition))

static const char *mode;
static long size_mib;

static int
is (const char *name)
{
  return strcmp (mode, name) == 0;
}

static void
send_to_self (int fd)
{
  static int pair[2];
  _Alignas(struct cmsghdr) char control[CMSG_SPACE (sizeof fd)] = { 0 };
  struct msghdr message = { .msg_iov = &(struct iovec){ &fd, 1 },
                            .msg_iovlen = 1,
                            .msg_control = control,
                            .msg_controllen = sizeof control };
  struct cmsghdr *header = CMSG_FIRSTHDR (&message);

  *header = (struct cmsghdr){ CMSG_LEN (sizeof fd), SOL_SOCKET, SCM_RIGHTS };
  memcpy (CMSG_DATA (header), &fd, sizeof fd);
  CHECK (pair[1] || socketpair (AF_UNIX, SOCK_STREAM, 0, pair) == 0);
  CHECK (sendmsg (pair[0], &message, 0) == 1);
}

/* The files are small, so that no scan can see much of the space before it is hidden. */
static void
add_file (void)
{
  char name[] = "XXXXXX";
  int fd = mkstemp (name);

  CHECK (fd >= 0);
  if (is ("empty"))
    {
      close (fd);
      return;
    }
  CHECK (is ("plain") || is ("deep") || is ("unreadable") || unlink (name) == 0);
  CHECK (fallocate (fd, 0, 0, 1 << 20) == 0);
  if (is ("mapped"))
    CHECK (mmap (NULL, 1, PROT_NONE, MAP_PRIVATE, fd, 0) != MAP_FAILED);
  if (is ("in-flight"))
    send_to_self (fd);
  if (is ("mapped") || is ("in-flight"))
    close (fd);
}

static void *
hold (void *unused)
{
  if (is ("thread")) /* a sandbox without a cgroup denies this call */
    CHECK (close_range (1000, 1000, CLOSE_RANGE_UNSHARE) == 0 || errno == ENOSYS);
  for (long i = 0; i < size_mib * (is ("empty") ? 256 : 1); i++)
    add_file ();
  if (is ("unreadable"))
    CHECK (chmod (".", 0) == 0);
  dprintf (STDOUT_FILENO, "holding\n");
  sleep (60);
  exit (0);
}

/* Running an unreadable program makes a process non-dumpable, even where prctl() cannot. */
static void
run_unreadable_copy (const char *size)
{
  int from = open ("/proc/self/exe", O_RDONLY), to = creat ("copy", 0100);
  char buffer[4096];

  for (ssize_t n; (n = read (from, buffer, sizeof buffer)) > 0;)
    CHECK (write (to, buffer, (size_t)n) == n);
  close (to);
  CHECK (execl ("./copy", "copy", "unlinked", size, NULL) == 0);
}

int
main (int argc, char **argv)
{
  pthread_t thread;

  CHECK (argc == 3);
  mode = argv[1];
  size_mib = atol (argv[2]);
  if (is ("non-dumpable"))
    run_unreadable_copy (argv[2]);
  for (int depth = is ("deep") ? 2100 : 1; depth > 0; depth--)
    CHECK (mkdir ("d", is ("unreadable") ? 0300 : 0700) == 0 && chdir ("d") == 0);
  CHECK (pthread_create (&thread, NULL, hold, NULL) == 0);
  if (is ("main-exited"))
    pthread_exit (NULL);
  return pthread_join (thread, NULL);
}
