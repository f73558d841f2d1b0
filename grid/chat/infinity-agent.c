/* infinity-agent HOST COMMAND…: mpiexec's remote shell in a chat guest's sandbox.
 *
 * Sends the host, the command line and its standard streams to infinityd, and exits with the remote
 * command's status. Like ssh, it exits with 255 if the command could not be run. */

#include "grid/chat/inf-agent-protocol.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define EXIT_NOT_RUN 255

static int
fail_with_errno (const char *what)
{
  fprintf (stderr, "infinity-agent: %s: %s\n", what, strerror (errno));
  return EXIT_NOT_RUN;
}

static int
connect_to_daemon (void)
{
  struct sockaddr_un address = { .sun_family = AF_UNIX };
  const char *path = getenv (INF_AGENT_SOCKET_VARIABLE);
  int fd;

  if (!path || strlen (path) >= sizeof address.sun_path)
    {
      errno = EDESTADDRREQ;
      return -1;
    }
  strcpy (address.sun_path, path);
  fd = socket (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (fd >= 0 && connect (fd, (struct sockaddr *)&address, sizeof address) == 0)
    return fd;
  return -1;
}

/* Writes the host, a NUL and the other words joined by spaces. Returns 0 if they don't fit. */
static size_t
write_request (char *buffer, size_t capacity, char **words)
{
  size_t used = 0;

  for (int i = 0; words[i]; i++)
    {
      size_t length = strlen (words[i]);

      if (length + 1 > capacity - used)
        return 0;
      memcpy (buffer + used, words[i], length);
      used += length;
      buffer[used++] = i == 0 ? '\0' : ' ';
    }
  return used - 1;
}

static int
send_request (int fd, const char *request, size_t size)
{
  int streams[INF_AGENT_N_STREAMS] = { STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO };
  struct iovec data = { (void *)request, size };
  union
  {
    char space[CMSG_SPACE (sizeof streams)];
    struct cmsghdr align;
  } control;
  struct msghdr header = { .msg_iov = &data,
                           .msg_iovlen = 1,
                           .msg_control = control.space,
                           .msg_controllen = sizeof control.space };
  struct cmsghdr *rights = CMSG_FIRSTHDR (&header);

  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN (sizeof streams);
  memcpy (CMSG_DATA (rights), streams, sizeof streams);
  return sendmsg (fd, &header, MSG_NOSIGNAL) < 0 ? -1 : 0;
}

static int
wait_for_status (int fd)
{
  char reply[INF_AGENT_MAX_REPLY_BYTES];
  ssize_t size;

  do
    size = recv (fd, reply, sizeof reply, 0);
  while (size < 0 && errno == EINTR);
  if (size < 0)
    return fail_with_errno ("cannot read the remote command's exit status");
  if (size == 0)
    {
      fprintf (stderr, "infinity-agent: lost the connection to infinityd\n");
      return EXIT_NOT_RUN;
    }
  if (size > 1)
    fprintf (stderr, "%.*s\n", (int)(size - 1), reply + 1);
  return (unsigned char)reply[0];
}

int
main (int argc, char **argv)
{
  static char request[INF_AGENT_MAX_REQUEST_BYTES];

  if (argc < 3)
    {
      fprintf (stderr, "usage: infinity-agent HOST COMMAND…\n");
      return EXIT_NOT_RUN;
    }
  size_t size = write_request (request, sizeof request, argv + 1);
  if (size == 0)
    {
      errno = E2BIG;
      return fail_with_errno ("cannot send the command");
    }
  int fd = connect_to_daemon ();
  if (fd < 0)
    return fail_with_errno ("infinityd");
  if (send_request (fd, request, size) < 0)
    return fail_with_errno ("cannot send the command to infinityd");
  return wait_for_status (fd);
}
