#include "tests/lab/supervisor/inf-lab-delay.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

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

/* Adds latency by forwarding frames between two interfaces, in order, after a delay.
 *
 *   one ──▶ socket ──▶ queue of frames with due times ──▶ socket ──▶ other
 *
 * The opposite direction works the same way. This replaces netem, which some kernels lack. Frames
 * are read before segmentation and checksumming (PACKET_VNET_HDR), so each can be up to 64 KiB. */

#define MAX_FRAME_BYTES (64 * 1024 + 256)
/* Frames are dropped while this much is queued in one direction. */
#define MAX_QUEUE_BYTES (64 * 1024 * 1024)
/* The size of the socket buffers. They hold frames while this process waits for a CPU or sends
 * to a rate-limited link. */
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

/* Enlarges a socket buffer. Only real root can exceed the system limit. */
static void
enlarge_buffer (int fd, int force_option, int option)
{
  int bytes = SOCKET_BUFFER_BYTES;

  if (setsockopt (fd, SOL_SOCKET, force_option, &bytes, sizeof bytes) != 0)
    setsockopt (fd, SOL_SOCKET, option, &bytes, sizeof bytes);
}

static int
open_interface (const char *name, GError **error)
{
  inf_autofd int fd = socket (AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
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
      enlarge_buffer (fd, SO_RCVBUFFORCE, SO_RCVBUF);
      enlarge_buffer (fd, SO_SNDBUFFORCE, SO_SNDBUF);
      return g_steal_fd (&fd);
    }
  inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot add a delay on '%s'", name);
  return -1;
}

static void
receive_frames (Direction *direction, gint64 delay_ns)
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

/* Sends the frames that are due. A frame is dropped if the interface's queue is full. */
static void
send_due (Direction *direction)
{
  Frame *frame;

  while ((frame = g_queue_peek_head (&direction->frames)) && frame->due_ns <= now_ns ())
    {
      if (send (direction->to_fd, frame->data, frame->size_bytes, 0) < 0 && errno != ENOBUFS
          && errno != EAGAIN)
        g_debug ("cannot forward a frame: %s", g_strerror (errno));
      direction->queued_bytes -= frame->size_bytes;
      g_free (g_queue_pop_head (&direction->frames));
    }
}

static G_GNUC_NORETURN void
forward_frames (int one_fd, int other_fd, gint64 delay_ns)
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
      /* Use a variable: MAX() would read the clock twice and could give ppoll() a negative
       * timeout. */
      gint64 left_ns = due_ns - now_ns ();
      gint64 wait_ns = MAX (left_ns, 0);
      struct timespec wait = { wait_ns / 1000000000, wait_ns % 1000000000 };
      if (ppoll (fds, 2, due_ns == G_MAXINT64 ? NULL : &wait, NULL) < 0 && errno != EINTR)
        _exit (1);
      for (guint i = 0; i < 2; i++)
        {
          if (fds[i].revents)
            receive_frames (&directions[i], delay_ns);
          send_due (&directions[i]);
        }
    }
}

/**
 * inf_lab_delay_start:
 * @one: an otherwise unused interface in the current namespace
 * @other: a second such interface
 * @delay_ms: the one-way delay
 * @error: #INF_ERROR_UNSUPPORTED
 *
 * Returns: the ID of the forwarding process, which exits with its parent, or 0 on failure
 */
GPid
inf_lab_delay_start (const char *one, const char *other, double delay_ms, GError **error)
{
  inf_autofd int one_fd = open_interface (one, error);
  inf_autofd int other_fd = one_fd >= 0 ? open_interface (other, error) : -1;
  GPid parent = getpid ();
  GPid pid = other_fd >= 0 ? fork () : -1;

  if (pid == 0)
    {
      /* Close the lab's sockets, so that this process does not hold them open. */
      int high[] = { fcntl (one_fd, F_DUPFD, 10), fcntl (other_fd, F_DUPFD, 10) };
      dup2 (high[0], 3);
      dup2 (high[1], 4);
      close_range (5, ~0U, 0);
      prctl (PR_SET_PDEATHSIG, SIGKILL);
      if (getppid () != parent)
        _exit (0);
      forward_frames (3, 4, (gint64)(delay_ms * 1e6));
    }
  if (pid < 0 && other_fd >= 0)
    inf_error_set_errno (error, INF_ERROR_FAILED, "fork");
  return MAX (pid, 0);
}

/**
 * inf_lab_delay_stop:
 * @pid: the result of inf_lab_delay_start(), or 0
 *
 * Stops the forwarding process. Queued frames are lost.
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
