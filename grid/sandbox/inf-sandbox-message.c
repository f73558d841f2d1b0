#include "grid/sandbox/inf-sandbox-message.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "grid/sandbox/inf-sandbox-config-private.h"
#include "grid/sandbox/inf-tcp-syn.h"

#include <gio/gio.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/**
 * inf_sandbox_message_type:
 *
 * Returns: (nullable): the type of the message body, or %NULL if @kind is unknown
 */
const GVariantType *
inf_sandbox_message_type (InfSandboxMessageKind kind)
{
  switch (kind)
    {
    case INF_SANDBOX_CONFIGURE:
      return G_VARIANT_TYPE (INF_SANDBOX_CONFIG_TYPE);
    case INF_SANDBOX_READY:
    case INF_SANDBOX_STOP:
    case INF_SANDBOX_TERMINATE:
    case INF_SANDBOX_TERMINATED:
      return G_VARIANT_TYPE ("()");
    case INF_SANDBOX_SYN:
    case INF_SANDBOX_REFUSE:
      return G_VARIANT_TYPE (INF_TCP_SYN_TYPE);
    case INF_SANDBOX_CONNECT:
      return G_VARIANT_TYPE ("(uuuu)");
    case INF_SANDBOX_CONNECTED:
      return G_VARIANT_TYPE ("(ubs)");
    case INF_SANDBOX_EXEC:
      return G_VARIANT_TYPE ("(uasass)");
    case INF_SANDBOX_EXITED:
      return G_VARIANT_TYPE ("(uis)");
    case INF_SANDBOX_KILL:
      return G_VARIANT_TYPE ("(u)");
    case INF_SANDBOX_FAILED:
      return G_VARIANT_TYPE ("(s)");
    case INF_SANDBOX_DISCARDED:
      return G_VARIANT_TYPE ("(as)");
    default:
      return NULL;
    }
}

/**
 * inf_sandbox_message_new:
 * @body: (transfer floating): must have the type that @kind requires
 *
 * Returns: (transfer full): a message without descriptors
 */
InfSandboxMessage *
inf_sandbox_message_new (InfSandboxMessageKind kind, GVariant *body)
{
  InfSandboxMessage *message = g_new0 (InfSandboxMessage, 1);

  message->kind = kind;
  message->body = g_variant_ref_sink (body);
  return message;
}

/**
 * inf_sandbox_message_from_bytes:
 * @bytes: untrusted
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): a message with a type-checked body and no descriptors
 */
InfSandboxMessage *
inf_sandbox_message_from_bytes (GBytes *bytes, GError **error)
{
  gsize size;
  const guint8 *data = g_bytes_get_data (bytes, &size);
  const GVariantType *type;
  guint8 kind = 0;

  if (!inf_wire_peek_kind (data, size, &kind) || !(type = inf_sandbox_message_type (kind)))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "invalid sandbox message (kind %u)", kind);
      return NULL;
    }
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, kind, type, INF_SANDBOX_MAX_MESSAGE_BYTES, error);
  return body ? inf_sandbox_message_new (kind, body) : NULL;
}

/**
 * inf_sandbox_message_add_fd:
 *
 * Takes ownership of @fd. A message can carry up to %INF_SANDBOX_MAX_MESSAGE_FDS descriptors.
 */
void
inf_sandbox_message_add_fd (InfSandboxMessage *message, int fd)
{
  g_return_if_fail (message->n_fds < INF_SANDBOX_MAX_MESSAGE_FDS);
  message->fds[message->n_fds++] = fd;
}

/**
 * inf_sandbox_message_steal_fd:
 *
 * Returns: (transfer full): the descriptor at index @i, or -1 if there is none
 */
int
inf_sandbox_message_steal_fd (InfSandboxMessage *message, guint i)
{
  if (i >= message->n_fds)
    return -1;
  int fd = message->fds[i];
  message->fds[i] = -1;
  return fd;
}

void
inf_sandbox_message_free (InfSandboxMessage *message)
{
  if (!message)
    return;
  for (guint i = 0; i < message->n_fds; i++)
    if (message->fds[i] >= 0)
      close (message->fds[i]);
  g_variant_unref (message->body);
  g_free (message);
}

/**
 * inf_sandbox_message_send:
 * @socket_fd: a SOCK_SEQPACKET socket
 * @error: G_IO_ERROR_WOULD_BLOCK if the socket is full, or another G_IO_ERROR if it is broken
 *
 * Sends the whole message or nothing.
 */
gboolean
inf_sandbox_message_send (InfSandboxMessage *message, int socket_fd, GError **error)
{
  g_autoptr (GBytes) bytes = inf_wire_encode (message->kind, message->body);
  struct iovec data = { (void *)g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes) };
  union
  {
    char space[CMSG_SPACE (sizeof (int) * INF_SANDBOX_MAX_MESSAGE_FDS)];
    struct cmsghdr align;
  } control = { 0 };
  struct msghdr header = { .msg_iov = &data, .msg_iovlen = 1 };
  gssize sent;

  if (message->n_fds > 0)
    {
      header.msg_control = control.space;
      header.msg_controllen = CMSG_SPACE (sizeof (int) * message->n_fds);
      struct cmsghdr *rights = CMSG_FIRSTHDR (&header);
      rights->cmsg_level = SOL_SOCKET;
      rights->cmsg_type = SCM_RIGHTS;
      rights->cmsg_len = CMSG_LEN (sizeof (int) * message->n_fds);
      memcpy (CMSG_DATA (rights), message->fds, sizeof (int) * message->n_fds);
    }
  do
    sent = sendmsg (socket_fd, &header, MSG_NOSIGNAL);
  while (sent < 0 && errno == EINTR);
  if (sent >= 0)
    return TRUE;
  int code = errno;
  g_set_error (error, G_IO_ERROR, g_io_error_from_errno (code),
               "cannot use the sandbox's control socket: %s", g_strerror (code));
  return FALSE;
}

/* Takes every received descriptor, even unexpected ones, so that none leaks. */
static gboolean
take_fds (InfSandboxMessage *into, struct msghdr *header)
{
  gboolean fits = TRUE;

  for (struct cmsghdr *each = CMSG_FIRSTHDR (header); each; each = CMSG_NXTHDR (header, each))
    {
      if (each->cmsg_level != SOL_SOCKET || each->cmsg_type != SCM_RIGHTS)
        continue;
      guint n = (each->cmsg_len - CMSG_LEN (0)) / sizeof (int);
      for (guint i = 0; i < n; i++)
        {
          int fd;

          memcpy (&fd, CMSG_DATA (each) + i * sizeof (int), sizeof fd);
          if (into->n_fds < INF_SANDBOX_MAX_MESSAGE_FDS)
            into->fds[into->n_fds++] = fd;
          else
            {
              close (fd);
              fits = FALSE;
            }
        }
    }
  return fits;
}

static void
close_fds (InfSandboxMessage *message)
{
  for (guint i = 0; i < message->n_fds; i++)
    close (message->fds[i]);
}

/**
 * inf_sandbox_message_receive:
 * @socket_fd: a SOCK_SEQPACKET socket
 * @error: G_IO_ERROR_WOULD_BLOCK if no message is queued, G_IO_ERROR_CLOSED at end of file, or
 *   #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE for a malformed message
 *
 * Returns: (transfer full) (nullable): the next message, with a type-checked body and its
 *   descriptors
 */
InfSandboxMessage *
inf_sandbox_message_receive (int socket_fd, GError **error)
{
  g_autofree guint8 *buffer = g_malloc (INF_SANDBOX_MAX_MESSAGE_BYTES);
  struct iovec data = { buffer, INF_SANDBOX_MAX_MESSAGE_BYTES };
  union
  {
    char space[CMSG_SPACE (sizeof (int) * (INF_SANDBOX_MAX_MESSAGE_FDS + 1))];
    struct cmsghdr align;
  } control;
  struct msghdr header = { .msg_iov = &data,
                           .msg_iovlen = 1,
                           .msg_control = control.space,
                           .msg_controllen = sizeof control.space };
  InfSandboxMessage carried = { 0 };
  gssize size;

  do
    size = recvmsg (socket_fd, &header, MSG_CMSG_CLOEXEC);
  while (size < 0 && errno == EINTR);
  if (size <= 0)
    {
      int code = size < 0 ? errno : 0;
      g_set_error (error, G_IO_ERROR, code ? g_io_error_from_errno (code) : G_IO_ERROR_CLOSED,
                   "cannot use the sandbox's control socket: %s",
                   code ? g_strerror (code) : "closed");
      return NULL;
    }
  gboolean complete
      = take_fds (&carried, &header) && !(header.msg_flags & (MSG_TRUNC | MSG_CTRUNC));
  g_autoptr (GBytes) bytes = g_bytes_new (buffer, size);
  g_autoptr (InfSandboxMessage) message = NULL;
  if (complete)
    message = inf_sandbox_message_from_bytes (bytes, error);
  else
    g_set_error_literal (error, INF_ERROR, INF_ERROR_TOO_LARGE, "sandbox message is too large");
  if (!message)
    {
      close_fds (&carried);
      return NULL;
    }
  memcpy (message->fds, carried.fds, sizeof carried.fds);
  message->n_fds = carried.n_fds;
  return g_steal_pointer (&message);
}
