#include "daemon/http/inf-http-private.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/sendfile.h>
#include <unistd.h>

#define READ_BYTES (512 * 1024)
#define DIRECT_BYTES (64 * 1024 * 1024)

/* A file being sent to a client. A thread reads the next chunk while the current one is written,
 * so memory use does not depend on the file size.
 *
 * Without TLS, libsoup writes only the headers, and the thread sends the body with sendfile(). */
typedef struct
{
  int fd;
  int socket_fd;    /* dup() of the socket, which libsoup may close */
  gboolean is_over; /* the message has finished or was aborted */
  gboolean is_writing;
  GBytes *next; /* a chunk that was read but not yet passed to libsoup */
  guint64 offset;
  guint64 left_bytes;
} Sending;

static void
sending_free (gpointer data)
{
  Sending *sending = data;

  close (sending->fd);
  g_bytes_unref (sending->next);
  g_free (sending);
}

static void
send_directly (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Sending *sending = task_data;
  off_t offset = (off_t)sending->offset;
  gssize n = sendfile (sending->socket_fd, sending->fd, &offset,
                       MIN (sending->left_bytes, DIRECT_BYTES));
  gboolean is_full = n < 0 && (errno == EAGAIN || errno == EINTR);

  close (sending->socket_fd);
  /* If sendfile() returns 0, the file has shrunk, which is an error. */
  g_task_return_int (task, n > 0 ? n : is_full ? 0 : -1);
}

static void wait_until_writable (SoupServerMessage *message);

static void
on_sent_directly (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (SoupServerMessage) message = user_data;
  Sending *sending = g_task_get_task_data (G_TASK (result));
  GSocket *socket = soup_server_message_get_socket (message);
  gssize n = g_task_propagate_int (G_TASK (result), NULL);

  if (!socket)
    return;
  if (n > 0)
    {
      sending->offset += (guint64)n;
      sending->left_bytes -= (guint64)n;
      g_signal_emit_by_name (message, "wrote-body-data", (guint)n);
    }
  if (n >= 0 && sending->left_bytes > 0)
    {
      wait_until_writable (message);
      return;
    }
  if (n < 0)
    inf_http_connections_abort (socket);
  soup_message_body_complete (soup_server_message_get_response_body (message));
  soup_server_message_unpause (message);
}

static gboolean
on_writable (GSocket *socket, GIOCondition condition, gpointer message)
{
  Sending *sending = g_object_get_data (message, "sending");

  if (g_socket_is_closed (socket))
    return G_SOURCE_REMOVE;
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_sent_directly, g_object_ref (message));
  sending->socket_fd = fcntl (g_socket_get_fd (socket), F_DUPFD_CLOEXEC, 0);
  g_task_set_task_data (task, sending, NULL);
  g_task_run_in_thread (task, send_directly);
  return G_SOURCE_REMOVE;
}

static void
wait_until_writable (SoupServerMessage *message)
{
  g_autoptr (GSource) source
      = g_socket_create_source (soup_server_message_get_socket (message), G_IO_OUT, NULL);

  g_source_set_callback (source, G_SOURCE_FUNC (on_writable), g_object_ref (message),
                         g_object_unref);
  g_source_attach (source, g_main_context_get_thread_default ());
}

/* Reads the next chunk of the file, in a thread. Returns an empty chunk if the file cannot be
 * read or has shrunk. */
static void
load_part (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Sending *sending = task_data;
  gsize size_bytes = MIN (sending->left_bytes, READ_BYTES);
  char *data = g_malloc (size_bytes);
  gssize n = pread (sending->fd, data, size_bytes, (off_t)sending->offset);
  GBytes *part = g_bytes_new_take (data, (gsize)MAX (n, 0));

  g_task_return_pointer (task, part, (GDestroyNotify)g_bytes_unref);
}

static void on_loaded (GObject *source, GAsyncResult *result, gpointer user_data);

static void
load_next (SoupServerMessage *message, Sending *sending)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_loaded, g_object_ref (message));

  g_task_set_task_data (task, sending, NULL);
  g_task_run_in_thread (task, load_part);
}

static void
write_next (SoupServerMessage *message, Sending *sending)
{
  SoupMessageBody *body = soup_server_message_get_response_body (message);
  g_autoptr (GBytes) part = g_steal_pointer (&sending->next);
  gsize size_bytes = g_bytes_get_size (part);

  sending->is_writing = TRUE;
  sending->offset += size_bytes;
  sending->left_bytes -= size_bytes;
  if (size_bytes > 0)
    soup_message_body_append_bytes (body, part);
  else /* Abort; the client sees that the body is shorter than Content-Length. */
    inf_http_connections_abort (soup_server_message_get_socket (message));
  if (size_bytes > 0 && sending->left_bytes > 0)
    load_next (message, sending);
  else
    soup_message_body_complete (body);
}

static void
on_loaded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (SoupServerMessage) message = user_data;
  Sending *sending = g_task_get_task_data (G_TASK (result));

  sending->next = g_task_propagate_pointer (G_TASK (result), NULL);
  if (sending->is_over || !soup_server_message_get_socket (message) || sending->is_writing)
    return;
  write_next (message, sending);
  soup_server_message_unpause (message);
}

/* Writes the next chunk if it has been read. Otherwise libsoup pauses the message by itself. */
static void
on_part_written (SoupServerMessage *message, Sending *sending)
{
  sending->is_writing = FALSE;
  if (sending->next)
    write_next (message, sending);
}

static void
on_finished (SoupServerMessage *message, gpointer user_data)
{
  Sending *sending = user_data;

  sending->is_over = TRUE;
}

/* Applies the Range header. Multi-range requests return the whole file, as RFC 9110 section 14.2
 * allows. Returns %FALSE if the range starts beyond the end of the file. */
static gboolean
choose_range (SoupServerMessage *message, guint64 size_bytes, guint64 *ret_start,
              guint64 *ret_length)
{
  SoupMessageHeaders *headers = soup_server_message_get_response_headers (message);
  SoupMessageHeaders *request = soup_server_message_get_request_headers (message);
  SoupRange *ranges = NULL;
  int n_ranges = 0;

  *ret_start = 0;
  *ret_length = size_bytes;
  soup_message_headers_replace (headers, "Accept-Ranges", "bytes");
  if (!soup_message_headers_get_one (request, "Range"))
    return TRUE;
  gboolean is_readable
      = soup_message_headers_get_ranges (request, (goffset)size_bytes, &ranges, &n_ranges);
  SoupRange first = is_readable && n_ranges > 0 ? ranges[0] : (SoupRange){ 0, -1 };
  if (is_readable)
    soup_message_headers_free_ranges (request, ranges);
  soup_message_headers_remove (request, "Range"); /* or libsoup would apply it again */
  if (!is_readable || n_ranges != 1)
    return TRUE;
  first.start = MAX (first.start, 0); /* for "bytes=-N" with N above the file size */
  if (first.end < first.start || (guint64)first.start >= size_bytes)
    {
      g_autofree char *all = g_strdup_printf ("bytes */%" G_GUINT64_FORMAT, size_bytes);
      soup_message_headers_replace (headers, "Content-Range", all);
      return FALSE;
    }
  *ret_start = (guint64)first.start;
  *ret_length = MIN ((guint64)first.end, size_bytes - 1) - *ret_start + 1;
  soup_message_headers_set_content_range (
      headers, first.start, (goffset)(*ret_start + *ret_length - 1), (goffset)size_bytes);
  soup_server_message_set_status (message, SOUP_STATUS_PARTIAL_CONTENT, NULL);
  return TRUE;
}

/**
 * inf_http_send_file:
 * @message: a paused message; this function resumes it
 * @type: the media type
 * @fd: (transfer full): a readable file
 * @has_tls: whether the connection uses TLS
 */
void
inf_http_send_file (SoupServerMessage *message, const char *type, int fd, guint64 size_bytes,
                    gboolean has_tls)
{
  SoupMessageHeaders *headers = soup_server_message_get_response_headers (message);
  guint64 start, length;

  if (!choose_range (message, size_bytes, &start, &length))
    {
      close (fd);
      inf_http_send_problem (message, SOUP_STATUS_REQUESTED_RANGE_NOT_SATISFIABLE, "Invalid",
                             "the range starts beyond the end of the file");
      soup_server_message_unpause (message);
      return;
    }
  soup_message_headers_replace (headers, "Content-Type", type);
  soup_message_headers_set_content_length (headers, (goffset)length);
  if (length == 0 || g_str_equal (soup_server_message_get_method (message), "HEAD"))
    {
      close (fd);
      soup_server_message_unpause (message);
      return;
    }

  Sending *sending = g_new0 (Sending, 1);
  sending->fd = fd;
  sending->offset = start;
  sending->left_bytes = length;
  soup_message_body_set_accumulate (soup_server_message_get_response_body (message), FALSE);
  g_object_set_data_full (G_OBJECT (message), "sending", sending, sending_free);
  if (!has_tls)
    {
      g_signal_connect (message, "wrote-headers", G_CALLBACK (wait_until_writable), NULL);
      soup_server_message_unpause (message);
      return;
    }
  g_signal_connect (message, "wrote-chunk", G_CALLBACK (on_part_written), sending);
  g_signal_connect (message, "finished", G_CALLBACK (on_finished), sending);
  load_next (message, sending);
}
