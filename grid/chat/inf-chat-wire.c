#include "grid/chat/inf-chat-wire.h"

#include "grid/chat/inf-chat-frame.h"

#include <errno.h>
#include <glib-unix.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#define READ_SIZE_BYTES 65536
/* The limit on unsent output. It allows for the history that a new guest receives, plus the
 * messages that arrive meanwhile. */
#define MAX_WAITING_BYTES (4 * 1024 * 1024)

struct _InfChatWire
{
  int fd; /* -1 once closed */
  guint n_users;
  InfChatWireFunc func;
  gpointer user_data;
  InfChatParser *parser;
  GByteArray *waiting; /* output buffer */
  gsize n_written;     /* bytes of @waiting already sent */
  guint reading;
  guint writing;
  gboolean has_ended;
};

static void
wire_unref (InfChatWire *wire)
{
  if (--wire->n_users > 0)
    return;
  inf_chat_parser_free (wire->parser);
  g_byte_array_unref (wire->waiting);
  g_free (wire);
}

static gboolean
report_end (gpointer user_data)
{
  InfChatWire *wire = user_data;

  wire->reading = 0;
  wire->func (wire, NULL, wire->user_data);
  return G_SOURCE_REMOVE;
}

/* Reports the end of the stream from an idle callback, because a caller of inf_chat_wire_send()
 * does not expect its callback to run during that call. */
static void
end_soon (InfChatWire *wire)
{
  if (wire->has_ended)
    return;
  wire->has_ended = TRUE;
  g_clear_handle_id (&wire->writing, g_source_remove);
  g_clear_handle_id (&wire->reading, g_source_remove);
  wire->reading = g_idle_add_full (G_PRIORITY_DEFAULT, report_end, wire, NULL);
}

static gboolean
dispatch_frames (InfChatWire *wire)
{
  g_autoptr (GError) error = NULL;

  while (wire->fd >= 0 && !wire->has_ended)
    {
      g_autoptr (GBytes) frame = NULL;

      if (!inf_chat_parser_pop (wire->parser, &frame, &error))
        {
          g_debug ("chat: %s", error->message);
          return FALSE;
        }
      if (!frame)
        return TRUE;
      wire->func (wire, frame, wire->user_data);
    }
  return TRUE;
}

static gboolean
on_readable (int fd, GIOCondition condition, gpointer user_data)
{
  InfChatWire *wire = user_data;
  guint8 data[READ_SIZE_BYTES];
  gssize size = read (fd, data, sizeof data);

  if (size < 0 && (errno == EAGAIN || errno == EINTR))
    return G_SOURCE_CONTINUE;
  wire->n_users++;
  if (size > 0)
    inf_chat_parser_push (wire->parser, data, (gsize)size);
  if ((size <= 0 || !dispatch_frames (wire)) && wire->fd >= 0)
    end_soon (wire);
  gboolean is_open = wire->fd >= 0 && !wire->has_ended;
  wire_unref (wire);
  return is_open ? G_SOURCE_CONTINUE : G_SOURCE_REMOVE;
}

/**
 * inf_chat_wire_new:
 * @fd: (transfer full): a connected stream socket
 * @func: called for each frame, and once at the end
 *
 * Returns: (transfer full): the wire
 */
InfChatWire *
inf_chat_wire_new (int fd, InfChatWireFunc func, gpointer user_data)
{
  InfChatWire *wire = g_new0 (InfChatWire, 1);

  wire->fd = fd;
  wire->n_users = 1;
  wire->func = func;
  wire->user_data = user_data;
  wire->parser = inf_chat_parser_new ();
  wire->waiting = g_byte_array_new ();
  g_unix_set_fd_nonblocking (fd, TRUE, NULL);
  wire->reading = g_unix_fd_add (fd, G_IO_IN | G_IO_HUP | G_IO_ERR, on_readable, wire);
  return wire;
}

static void
flush (InfChatWire *wire)
{
  while (wire->n_written < wire->waiting->len)
    {
      gssize size = send (wire->fd, wire->waiting->data + wire->n_written,
                          wire->waiting->len - wire->n_written, MSG_NOSIGNAL);
      if (size < 0 && errno == EINTR)
        continue;
      if (size < 0)
        break; /* the socket is full; if broken, the next read fails */
      wire->n_written += (gsize)size;
    }
  if (wire->n_written == wire->waiting->len)
    {
      g_byte_array_set_size (wire->waiting, 0);
      wire->n_written = 0;
    }
}

static gboolean
on_writable (int fd, GIOCondition condition, gpointer user_data)
{
  InfChatWire *wire = user_data;

  flush (wire);
  if (wire->waiting->len > 0 && !(condition & (G_IO_HUP | G_IO_ERR)))
    return G_SOURCE_CONTINUE;
  wire->writing = 0;
  return G_SOURCE_REMOVE;
}

/**
 * inf_chat_wire_send:
 *
 * Queues a @frame from inf_chat_frame_encode().
 */
void
inf_chat_wire_send (InfChatWire *wire, GBytes *frame)
{
  gsize size;
  const void *data = g_bytes_get_data (frame, &size);
  guint32 length = GUINT32_TO_LE ((guint32)size);

  if (wire->has_ended)
    return;
  if (wire->waiting->len - wire->n_written + size > MAX_WAITING_BYTES)
    {
      end_soon (wire);
      return;
    }
  if (wire->n_written > MAX_WAITING_BYTES)
    {
      g_byte_array_remove_range (wire->waiting, 0, (guint)wire->n_written);
      wire->n_written = 0;
    }
  g_byte_array_append (wire->waiting, (const guint8 *)&length, sizeof length);
  g_byte_array_append (wire->waiting, data, (guint)size);
  if (wire->writing)
    return;
  flush (wire);
  if (wire->waiting->len > 0)
    wire->writing = g_unix_fd_add (wire->fd, G_IO_OUT, on_writable, wire);
}

/**
 * inf_chat_wire_close:
 *
 * Closes the socket and frees @wire, which may be %NULL. Unsent output is discarded.
 */
void
inf_chat_wire_close (InfChatWire *wire)
{
  if (!wire)
    return;
  g_clear_handle_id (&wire->reading, g_source_remove);
  g_clear_handle_id (&wire->writing, g_source_remove);
  close (wire->fd);
  wire->fd = -1;
  wire_unref (wire);
}
