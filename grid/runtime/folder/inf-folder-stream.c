#include "grid/runtime/folder/inf-folder-stream.h"

#include "grid/runtime/folder/inf-folder-message.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The size of a read while the message length is unknown. It is small, so that little data has
 * to be moved to the start of the buffer afterwards. */
#define FIRST_READ_BYTES (16 * 1024)

struct _InfFolderStream
{
  int fd;
  guint8 *received;
  gsize received_bytes;
  gsize expected_bytes; /* length of the partly received message */
  GByteArray *outgoing;
  gsize sent_bytes; /* bytes of outgoing already sent */
};

/**
 * inf_folder_stream_new:
 * @fd: (transfer full): a socket; sending blocks if it is blocking, but receiving never does
 *
 * Returns: (transfer full): the stream
 */
InfFolderStream *
inf_folder_stream_new (int fd)
{
  InfFolderStream *self = g_new0 (InfFolderStream, 1);
  const int one = 1;

  setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  self->fd = fd;
  self->received = g_malloc (INF_FOLDER_MAX_MESSAGE_BYTES);
  self->outgoing = g_byte_array_new ();
  return self;
}

void
inf_folder_stream_free (InfFolderStream *stream)
{
  close (stream->fd);
  g_free (stream->received);
  g_byte_array_unref (stream->outgoing);
  g_free (stream);
}

gsize
inf_folder_stream_get_unsent_bytes (InfFolderStream *stream)
{
  return stream->outgoing->len - stream->sent_bytes;
}

/**
 * inf_folder_stream_send:
 *
 * Sends a message and buffers any unsent part for inf_folder_stream_flush(). A broken connection is
 * reported by the next receive.
 */
void
inf_folder_stream_send (InfFolderStream *stream, const void *head, gsize head_bytes,
                        const void *body, gsize body_bytes)
{
  struct iovec parts[] = { { (void *)head, head_bytes }, { (void *)body, body_bytes } };
  struct msghdr message = { .msg_iov = parts, .msg_iovlen = G_N_ELEMENTS (parts) };
  gssize sent = stream->outgoing->len == 0 ? sendmsg (stream->fd, &message, MSG_NOSIGNAL) : 0;
  gsize skipped_bytes = (gsize)MAX (sent, 0);

  if (sent < 0 && errno != EAGAIN && errno != EINTR)
    return;
  for (guint i = 0; i < G_N_ELEMENTS (parts); i++)
    {
      if (skipped_bytes < parts[i].iov_len)
        g_byte_array_append (stream->outgoing, (guint8 *)parts[i].iov_base + skipped_bytes,
                             parts[i].iov_len - skipped_bytes);
      skipped_bytes -= MIN (skipped_bytes, parts[i].iov_len);
    }
}

/* Sends as much buffered data as the socket accepts. */
void
inf_folder_stream_flush (InfFolderStream *stream)
{
  gsize unsent_bytes = inf_folder_stream_get_unsent_bytes (stream);

  if (unsent_bytes == 0)
    return;
  gssize sent
      = send (stream->fd, stream->outgoing->data + stream->sent_bytes, unsent_bytes, MSG_NOSIGNAL);
  if (sent >= 0)
    stream->sent_bytes += (gsize)sent;
  else if (errno != EAGAIN && errno != EINTR)
    stream->sent_bytes += unsent_bytes;
  if (stream->sent_bytes < stream->outgoing->len / 2)
    return;
  g_byte_array_remove_range (stream->outgoing, 0, stream->sent_bytes);
  stream->sent_bytes = 0;
}

/**
 * inf_folder_stream_receive:
 *
 * Reads once, and calls @handle_message for each complete message.
 *
 * Returns: 0, -ECONNRESET if the connection is closed, or -EPROTO for an invalid message
 */
int
inf_folder_stream_receive (InfFolderStream *stream, InfFolderMessageFunc handle_message,
                           gpointer user_data)
{
  gsize space_bytes = MAX (stream->expected_bytes, FIRST_READ_BYTES) - stream->received_bytes;
  gssize n
      = recv (stream->fd, stream->received + stream->received_bytes, space_bytes, MSG_DONTWAIT);
  const guint8 *next = stream->received;
  guint32 size_bytes;

  if (n <= 0)
    return n < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : -ECONNRESET;
  stream->received_bytes += (gsize)n;
  stream->expected_bytes = 0;
  while (stream->received_bytes >= sizeof size_bytes)
    {
      memcpy (&size_bytes, next, sizeof size_bytes);
      if (size_bytes < sizeof (struct fuse_out_header) || size_bytes > INF_FOLDER_MAX_MESSAGE_BYTES)
        return -EPROTO;
      if (size_bytes > stream->received_bytes)
        {
          stream->expected_bytes = size_bytes;
          break;
        }
      if (!handle_message (next, size_bytes, user_data))
        return -EPROTO;
      next += size_bytes;
      stream->received_bytes -= size_bytes;
    }
  if (next != stream->received)
    memmove (stream->received, next, stream->received_bytes);
  return 0;
}
