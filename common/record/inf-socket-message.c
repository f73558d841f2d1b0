#include "common/record/inf-socket-message.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <gio/gio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

typedef union
{
  char space[CMSG_SPACE (sizeof (int) * INF_SOCKET_MESSAGE_MAX_FDS)];
  struct cmsghdr header;
} Control;

/**
 * inf_socket_message_new:
 * @record: as for inf_record_to_variant(); %NULL if @type has no fields
 *
 * Returns: (transfer full): a message without descriptors
 */
InfSocketMessage *
inf_socket_message_new (const InfRecordType *type, gconstpointer record)
{
  InfSocketMessage *message = g_new0 (InfSocketMessage, 1);

  message->type = type;
  message->bytes = inf_message_encode (type, record);
  return message;
}

void
inf_socket_message_free (InfSocketMessage *message)
{
  if (!message)
    return;
  for (guint i = 0; i < message->n_fds; i++)
    if (message->fds[i] >= 0)
      close (message->fds[i]);
  g_bytes_unref (message->bytes);
  inf_record_unref (message->record);
  g_free (message);
}

/* Takes ownership of @fd. */
void
inf_socket_message_add_fd (InfSocketMessage *message, int fd)
{
  g_return_if_fail (message->n_fds < INF_SOCKET_MESSAGE_MAX_FDS);
  message->fds[message->n_fds++] = fd;
}

/**
 * inf_socket_message_add_streams:
 * @fds: (array fixed-size=3): a command's stdin, stdout and stderr, borrowed; -1 means /dev/null
 * @error: #INF_ERROR_FAILED
 */
gboolean
inf_socket_message_add_streams (InfSocketMessage *message, const int fds[3], GError **error)
{
  for (guint i = 0; i < 3; i++)
    {
      int fd = fds[i] >= 0 ? fcntl (fds[i], F_DUPFD_CLOEXEC, 3)
                           : open ("/dev/null", O_RDWR | O_CLOEXEC);
      if (fd < 0)
        return inf_error_set_errno (error, INF_ERROR_FAILED,
                                    "cannot set up standard stream %u for a command", i);
      inf_socket_message_add_fd (message, fd);
    }
  return TRUE;
}

/* Returns: (transfer full): the descriptor, or -1 unless @message has exactly one */
int
inf_socket_message_steal_fd (InfSocketMessage *message)
{
  return message->n_fds == 1 ? g_steal_fd (&message->fds[0]) : -1;
}

static void
set_socket_error (GError **error, int code)
{
  g_set_error (error, G_IO_ERROR, code ? g_io_error_from_errno (code) : G_IO_ERROR_CLOSED,
               "cannot use the control socket: %s", code ? g_strerror (code) : "closed");
}

/**
 * inf_socket_message_send:
 * @error: G_IO_ERROR_WOULD_BLOCK if the socket is full, or another G_IO_ERROR if it is broken
 *
 * Sends the whole message or nothing.
 */
gboolean
inf_socket_message_send (InfSocketMessage *message, int socket_fd, GError **error)
{
  struct iovec data
      = { (void *)g_bytes_get_data (message->bytes, NULL), g_bytes_get_size (message->bytes) };
  struct msghdr header = { .msg_iov = &data, .msg_iovlen = 1 };
  Control control = { 0 };

  if (message->n_fds > 0)
    {
      header.msg_control = control.space;
      header.msg_controllen = CMSG_SPACE (sizeof (int) * message->n_fds);
      control.header.cmsg_level = SOL_SOCKET;
      control.header.cmsg_type = SCM_RIGHTS;
      control.header.cmsg_len = CMSG_LEN (sizeof (int) * message->n_fds);
      memcpy (CMSG_DATA (&control.header), message->fds, sizeof (int) * message->n_fds);
    }
  if (TEMP_FAILURE_RETRY (sendmsg (socket_fd, &header, MSG_NOSIGNAL)) >= 0)
    return TRUE;
  set_socket_error (error, errno);
  return FALSE;
}

/**
 * inf_socket_message_flush:
 * @messages: (element-type InfSocketMessage): on return, those for which the socket has no space
 *
 * Returns: %FALSE if a message was dropped because the socket is broken
 */
gboolean
inf_socket_message_flush (GQueue *messages, int socket_fd)
{
  gboolean is_intact = TRUE;

  while (!g_queue_is_empty (messages))
    {
      g_autoptr (GError) error = NULL;

      inf_socket_message_send (g_queue_peek_head (messages), socket_fd, &error);
      if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_WOULD_BLOCK))
        break;
      is_intact = is_intact && !error;
      inf_socket_message_free (g_queue_pop_head (messages));
    }
  return is_intact;
}

/* Takes every received descriptor, so that none leaks. Returns whether they all fit. */
static gboolean
take_fds (InfSocketMessage *message, struct msghdr *header)
{
  gboolean fits = TRUE;

  for (struct cmsghdr *each = CMSG_FIRSTHDR (header); each; each = CMSG_NXTHDR (header, each))
    {
      if (each->cmsg_level != SOL_SOCKET || each->cmsg_type != SCM_RIGHTS)
        continue;
      for (guint i = 0; i < (each->cmsg_len - CMSG_LEN (0)) / sizeof (int); i++)
        {
          int fd;

          memcpy (&fd, CMSG_DATA (each) + i * sizeof (int), sizeof fd);
          fits = message->n_fds < INF_SOCKET_MESSAGE_MAX_FDS;
          if (fits)
            inf_socket_message_add_fd (message, fd);
          else
            close (fd);
        }
    }
  return fits;
}

static gboolean
decode (InfSocketMessage *message, const InfRecordType *const *types, GError **error)
{
  while (*types && !inf_message_has_type (*types, message->bytes))
    types++;
  if (!*types)
    return inf_error_set (error, INF_ERROR_INVALID, "unexpected message on the control socket");
  message->type = *types;
  message->record = inf_message_decode (message->type, message->bytes, error);
  return message->record != NULL;
}

/**
 * inf_socket_message_receive:
 * @types: (array zero-terminated=1): the messages that the other end may send
 * @error: G_IO_ERROR_WOULD_BLOCK if no message is queued, G_IO_ERROR_CLOSED at end of file, or
 *   #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE for a malformed message
 *
 * Returns: (transfer full) (nullable): the next message, with a valid record
 */
InfSocketMessage *
inf_socket_message_receive (int socket_fd, const InfRecordType *const *types, GError **error)
{
  g_autofree guint8 *buffer = g_malloc (INF_SOCKET_MESSAGE_MAX_SIZE_BYTES);
  struct iovec data = { buffer, INF_SOCKET_MESSAGE_MAX_SIZE_BYTES };
  Control control;
  struct msghdr header = { .msg_iov = &data,
                           .msg_iovlen = 1,
                           .msg_control = control.space,
                           .msg_controllen = sizeof control.space };
  gssize size_bytes = TEMP_FAILURE_RETRY (recvmsg (socket_fd, &header, MSG_CMSG_CLOEXEC));

  if (size_bytes <= 0)
    {
      set_socket_error (error, size_bytes < 0 ? errno : 0);
      return NULL;
    }
  g_autoptr (InfSocketMessage) message = g_new0 (InfSocketMessage, 1);
  message->bytes = g_bytes_new (buffer, (gsize)size_bytes);
  if (take_fds (message, &header) && !(header.msg_flags & (MSG_TRUNC | MSG_CTRUNC)))
    return decode (message, types, error) ? g_steal_pointer (&message) : NULL;
  inf_error_set (error, INF_ERROR_TOO_LARGE, "a message on the control socket is too large");
  return NULL;
}
