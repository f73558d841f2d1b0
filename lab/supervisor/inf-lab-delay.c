#include "lab/supervisor/inf-lab-delay.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/virtio_net.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* A long wire: whatever comes in at one interface leaves by another a while later, in order.
 *
 *   one ──▶ socket ──▶ frames, each with the time at which it is due ──▶ socket ──▶ other
 *
 * and the same the other way round. The kernel's own netem is not everywhere. Frames are taken
 * before they are cut into packets and before their checksums are made (PACKET_VNET_HDR), up to
 * 64 KiB each, as they pass between two veths anyway. */

#define MAX_FRAME_BYTES (64 * 1024 + 256)
/* More than that on the way in one direction is dropped, as any wire would. */
#define MAX_QUEUE_BYTES (64 * 1024 * 1024)
/* What the kernel keeps while this process waits for a core, and while a slow wire takes it. */
#define SOCKET_BUFFER_BYTES (16 * 1024 * 1024)

typedef struct
{
  gint64 due_ns;
  gsize size_bytes;
  guint8 data[];
} Frame;

typedef struct
{
  int from_fd;
  int to_fd;
  GQueue frames;
  gsize queued_bytes;
} Direction;

static gint64
now_ns (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return (gint64)now.tv_sec * 1000000000 + now.tv_nsec;
}

/* Only root of the whole machine gets more than its usual limit. */
static void
widen (int fd, int force, int ask)
{
  int bytes = SOCKET_BUFFER_BYTES;

  if (setsockopt (fd, SOL_SOCKET, force, &bytes, sizeof bytes) != 0)
    setsockopt (fd, SOL_SOCKET, ask, &bytes, sizeof bytes);
}

static int
open_interface (const char *name, GError **error)
{
  int fd = socket (AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  struct sockaddr_ll address = {
    .sll_family = AF_PACKET,
    .sll_protocol = g_htons (ETH_P_ALL),
    .sll_ifindex = (int)if_nametoindex (name),
  };
  int on = 1;

  if (fd >= 0 && setsockopt (fd, SOL_PACKET, PACKET_VNET_HDR, &on, sizeof on) == 0
      && setsockopt (fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof on) == 0
      && bind (fd, (struct sockaddr *)&address, sizeof address) == 0)
    {
      widen (fd, SO_RCVBUFFORCE, SO_RCVBUF);
      widen (fd, SO_SNDBUFFORCE, SO_SNDBUF);
      return fd;
    }
  g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED, "no delay on %s: %s", name,
               g_strerror (errno));
  if (fd >= 0)
    close (fd);
  return -1;
}

static void
take_in (Direction *direction, gint64 delay_ns)
{
  static guint8 buffer[MAX_FRAME_BYTES];
  gssize n;

  while ((n = recv (direction->from_fd, buffer, sizeof buffer, 0)) > 0)
    {
      if (direction->queued_bytes + (gsize)n > MAX_QUEUE_BYTES)
        continue;
      Frame *frame = g_malloc (sizeof *frame + (gsize)n);
      frame->due_ns = now_ns () + delay_ns;
      frame->size_bytes = (gsize)n;
      memcpy (frame->data, buffer, (gsize)n);
      g_queue_push_tail (&direction->frames, frame);
      direction->queued_bytes += (gsize)n;
    }
}

/* A frame that the interface has no room for is lost, as on any wire. */
static void
send_due (Direction *direction)
{
  Frame *frame;

  while ((frame = g_queue_peek_head (&direction->frames)) && frame->due_ns <= now_ns ())
    {
      if (send (direction->to_fd, frame->data, frame->size_bytes, 0) < 0 && errno != ENOBUFS
          && errno != EAGAIN)
        g_debug ("a frame is lost: %s", g_strerror (errno));
      direction->queued_bytes -= frame->size_bytes;
      g_free (g_queue_pop_head (&direction->frames));
    }
}

static G_GNUC_NORETURN void
carry (int one_fd, int other_fd, gint64 delay_ns)
{
  Direction directions[2] = { { .from_fd = one_fd, .to_fd = other_fd, .frames = G_QUEUE_INIT },
                              { .from_fd = other_fd, .to_fd = one_fd, .frames = G_QUEUE_INIT } };

  for (;;)
    {
      struct pollfd fds[] = { { one_fd, POLLIN, 0 }, { other_fd, POLLIN, 0 } };
      gint64 due_ns = G_MAXINT64;

      for (guint i = 0; i < 2; i++)
        {
          const Frame *first = g_queue_peek_head (&directions[i].frames);
          if (first)
            due_ns = MIN (due_ns, first->due_ns);
        }
      /* MAX() would read the clock twice, and ppoll() refuses a negative time. */
      gint64 left_ns = due_ns - now_ns ();
      gint64 wait_ns = MAX (left_ns, 0);
      struct timespec wait = { wait_ns / 1000000000, wait_ns % 1000000000 };
      if (ppoll (fds, 2, due_ns == G_MAXINT64 ? NULL : &wait, NULL) < 0 && errno != EINTR)
        _exit (1);
      for (guint i = 0; i < 2; i++)
        {
          if (fds[i].revents)
            take_in (&directions[i], delay_ns);
          send_due (&directions[i]);
        }
    }
}

/**
 * inf_lab_delay_start:
 * @one: a network interface of this namespace that nothing else uses
 * @other: another
 * @delay_ms: how long each frame is on its way between them, either way
 * @error: #INF_ERROR_UNSUPPORTED
 *
 * Returns: the process that carries the frames, which ends with its parent; 0 on failure
 */
GPid
inf_lab_delay_start (const char *one, const char *other, double delay_ms, GError **error)
{
  int one_fd = open_interface (one, error);
  int other_fd = one_fd >= 0 ? open_interface (other, error) : -1;
  GPid parent = getpid ();
  GPid pid = other_fd >= 0 ? fork () : -1;

  if (pid == 0)
    {
      /* None of the lab's sockets may stay open here when the lab ends. */
      int high[] = { fcntl (one_fd, F_DUPFD, 10), fcntl (other_fd, F_DUPFD, 10) };
      dup2 (high[0], 3);
      dup2 (high[1], 4);
      close_range (5, ~0U, 0);
      prctl (PR_SET_PDEATHSIG, SIGKILL);
      if (getppid () != parent)
        _exit (0);
      carry (3, 4, (gint64)(delay_ms * 1e6));
    }
  if (pid < 0 && other_fd >= 0)
    g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "fork: %s", g_strerror (errno));
  if (one_fd >= 0)
    close (one_fd);
  if (other_fd >= 0)
    close (other_fd);
  return MAX (pid, 0);
}

/**
 * inf_lab_delay_stop:
 * @pid: what inf_lab_delay_start() gave, or 0
 *
 * What was on its way is lost.
 */
void
inf_lab_delay_stop (GPid pid)
{
  if (pid <= 0)
    return;
  kill (pid, SIGKILL);
  while (waitpid (pid, NULL, 0) < 0 && errno == EINTR)
    ;
}
