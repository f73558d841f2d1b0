#include "daemon/http/inf-http-private.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define READ_BYTES (512 * 1024)
#define MAPPED_BYTES (8 * 1024 * 1024)

/* A file on its way to a client: a thread loads the next part while one is written, so
 * that one of gigabytes takes no more memory than a small one.
 *
 * Without TLS parts are mapped, which saves a copy. Only the kernel reads them then, so a file that
 * shrinks is a failed write and no SIGBUS. */
typedef struct
{
  int fd;
  gboolean may_map;
  gboolean is_over; /* the client may be gone */
  gboolean is_writing;
  GBytes *next; /* loaded, and not yet handed to libsoup */
  guint64 offset;
  guint64 left_bytes;
} Sending;

typedef struct
{
  char *start;
  gsize size_bytes;
} Mapping;

static void
sending_free (gpointer data, GClosure *closure)
{
  Sending *sending = data;

  close (sending->fd);
  g_bytes_unref (sending->next);
  g_free (sending);
}

static void
mapping_free (gpointer data)
{
  g_autofree Mapping *mapping = data;

  munmap (mapping->start, mapping->size_bytes);
}

static GBytes *
map_part (const Sending *sending)
{
  gsize before_bytes = sending->offset % (gsize)sysconf (_SC_PAGESIZE);
  gsize size_bytes = MIN (sending->left_bytes, MAPPED_BYTES);
  Mapping mapping = { .size_bytes = before_bytes + size_bytes };

  mapping.start = mmap (NULL, mapping.size_bytes, PROT_READ, MAP_SHARED | MAP_POPULATE, sending->fd,
                        (off_t)(sending->offset - before_bytes));
  if (mapping.start == MAP_FAILED)
    return NULL;
  return g_bytes_new_with_free_func (mapping.start + before_bytes, size_bytes, mapping_free,
                                     g_memdup2 (&mapping, sizeof mapping));
}

/* The part is empty where the file can't be read, or has shrunk. */
static void
load_part (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Sending *sending = task_data;
  GBytes *part = sending->may_map && sending->left_bytes > READ_BYTES ? map_part (sending) : NULL;

  if (!part)
    {
      gsize size_bytes = MIN (sending->left_bytes, READ_BYTES);
      char *data = g_malloc (size_bytes);
      gssize n = pread (sending->fd, data, size_bytes, (off_t)sending->offset);
      part = g_bytes_new_take (data, (gsize)MAX (n, 0));
    }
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
  else /* what was promised can't be kept: the client sees it by the length */
    inf_http_connections_cut (soup_server_message_get_socket (message));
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
  if (sending->is_over || sending->is_writing)
    return;
  write_next (message, sending);
  soup_server_message_unpause (message);
}

/* libsoup pauses by itself where there is no further part. */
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

/* Only one part at a time is told apart; who asks for several gets all, as RFC 9110 (14.2) allows.
 * FALSE where the file ends before. */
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
  soup_message_headers_remove (request, "Range"); /* or libsoup may apply it once more */
  if (!is_readable || n_ranges != 1)
    return TRUE;
  first.start = MAX (first.start, 0); /* the last so many bytes of a file that has fewer */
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
 * @message: paused; goes on by itself
 * @type: its media type
 * @fd: (transfer full): open for reading
 * @size_bytes: the length of it
 * @has_tls: whether the connection has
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
                             "the file ends before that");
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
  sending->may_map = !has_tls;
  sending->offset = start;
  sending->left_bytes = length;
  soup_message_body_set_accumulate (soup_server_message_get_response_body (message), FALSE);
  g_signal_connect (message, "wrote-chunk", G_CALLBACK (on_part_written), sending);
  g_signal_connect_data (message, "finished", G_CALLBACK (on_finished), sending, sending_free, 0);
  load_next (message, sending);
}
