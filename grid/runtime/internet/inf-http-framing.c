#include "grid/runtime/internet/inf-http-framing.h"

#include <string.h>

/* The message framing states (RFC 9112, 6.3 and 7.1):
 *
 *   first line → headers ─┬───────────────────────────────┬→ done
 *        ↑         │      ├→ body ────────────────────────┤
 *        └── 1xx ──┘      ├→ chunk size ──0──→ trailers ──┘
 *                         │     ↑   └→ chunk → chunk end ─┐
 *                         │     └─────────────────────────┘
 *                         └→ until closed
 *
 * A request with ambiguous framing is rejected, to prevent request smuggling. A response with
 * ambiguous framing lasts until the connection closes, and the client must interpret it. */

/**
 * inf_http_framing_init:
 *
 * Prepares @framing for the first byte of a message. A tunnel is treated as a message that never
 * ends.
 */
void
inf_http_framing_init (InfHttpFraming *framing, InfHttpFramingKind kind)
{
  *framing = (InfHttpFraming){ .kind = kind };
  if (kind == INF_HTTP_FRAMING_TUNNEL)
    framing->state = INF_HTTP_FRAMING_UNTIL_CLOSED;
}

static InfHttpFramingState
give_up (const InfHttpFraming *self)
{
  return self->kind == INF_HTTP_FRAMING_REQUEST ? INF_HTTP_FRAMING_BROKEN
                                                : INF_HTTP_FRAMING_UNTIL_CLOSED;
}

static gboolean
read_status (InfHttpFraming *self)
{
  const char *code = self->line + strlen ("HTTP/1.1 ");

  self->is_last = g_str_has_prefix (self->line, "HTTP/1.0 ");
  if ((!self->is_last && !g_str_has_prefix (self->line, "HTTP/1.1 "))
      || strspn (code, "0123456789") != 3)
    return FALSE;
  self->status = (guint)g_ascii_strtoull (code, NULL, 10);
  self->has_length = FALSE;
  self->is_chunked = FALSE;
  self->left_bytes = 0;
  return self->status != 101; /* Status 101 switches to another protocol. */
}

/* Returns the header value if the line starts with @name, which includes the colon, or NULL. */
static const char *
find_value (InfHttpFraming *self, const char *name)
{
  gsize length = strlen (name);

  return g_ascii_strncasecmp (self->line, name, length) == 0 ? g_strstrip (self->line + length)
                                                             : NULL;
}

static gboolean
read_header (InfHttpFraming *self, gboolean is_whole)
{
  gboolean may_frame = is_whole && !self->has_length && !self->is_chunked;
  const char *value;

  value = find_value (self, "Content-Length:");
  if (value)
    {
      self->has_length = TRUE;
      return may_frame
             && g_ascii_string_to_unsigned (value, 10, 0, G_MAXINT64, &self->left_bytes, NULL);
    }
  value = find_value (self, "Transfer-Encoding:");
  if (value)
    {
      self->is_chunked = TRUE;
      return may_frame && g_ascii_strcasecmp (value, "chunked") == 0;
    }
  value = find_value (self, "Connection:");
  if (value && strcasestr (value, "close"))
    self->is_last = TRUE;
  return TRUE;
}

static InfHttpFramingState
end_head (const InfHttpFraming *self)
{
  if (self->status / 100 == 1)
    return INF_HTTP_FRAMING_FIRST_LINE;
  if (self->kind == INF_HTTP_FRAMING_HEAD_RESPONSE || self->status == 204 || self->status == 304)
    return INF_HTTP_FRAMING_DONE;
  if (self->is_chunked)
    return INF_HTTP_FRAMING_CHUNK_SIZE;
  if (self->left_bytes > 0)
    return INF_HTTP_FRAMING_BODY;
  return self->has_length || self->kind == INF_HTTP_FRAMING_REQUEST ? INF_HTTP_FRAMING_DONE
                                                                    : INF_HTTP_FRAMING_UNTIL_CLOSED;
}

/* Processes the completed line and returns the next state. */
static InfHttpFramingState
end_line (InfHttpFraming *self)
{
  if (self->line_bytes == 0 || self->previous != '\r')
    return give_up (self);
  gsize length = self->line_bytes - 1;
  self->line[MIN (length, sizeof self->line - 1)] = '\0';
  gboolean is_whole = strlen (self->line) == length;

  switch (self->state)
    {
    case INF_HTTP_FRAMING_FIRST_LINE:
      return self->kind == INF_HTTP_FRAMING_REQUEST || read_status (self) ? INF_HTTP_FRAMING_HEADERS
                                                                          : give_up (self);
    case INF_HTTP_FRAMING_HEADERS:
      if (length == 0)
        return end_head (self);
      return read_header (self, is_whole) ? INF_HTTP_FRAMING_HEADERS : give_up (self);
    case INF_HTTP_FRAMING_CHUNK_SIZE:
      *strchrnul (self->line, ';') = '\0';
      if (!is_whole
          || !g_ascii_string_to_unsigned (g_strchomp (self->line), 16, 0, G_MAXINT64,
                                          &self->left_bytes, NULL))
        return give_up (self);
      return self->left_bytes > 0 ? INF_HTTP_FRAMING_CHUNK : INF_HTTP_FRAMING_TRAILERS;
    case INF_HTTP_FRAMING_CHUNK_END:
      return length == 0 ? INF_HTTP_FRAMING_CHUNK_SIZE : give_up (self);
    default:
      return length == 0 ? INF_HTTP_FRAMING_DONE : INF_HTTP_FRAMING_TRAILERS;
    }
}

/* Returns the number of bytes of @data that belong to the current line. */
static gsize
feed_line (InfHttpFraming *self, const char *data, gsize size_bytes)
{
  const char *end = memchr (data, '\n', size_bytes);
  gsize length = end ? (gsize)(end - data) : size_bytes;
  gsize kept = MIN (self->line_bytes, sizeof self->line);

  memcpy (self->line + kept, data, MIN (length, sizeof self->line - kept));
  self->line_bytes += length;
  if (length > 0)
    self->previous = data[length - 1];
  if (!end)
    return length;
  self->state = end_line (self);
  self->line_bytes = 0;
  return length + 1;
}

/**
 * inf_http_framing_feed:
 * @data: (array length=size_bytes): the next untrusted bytes
 *
 * Returns: the number of bytes consumed, which is less than @size_bytes only if the message is
 *   complete or invalid
 */
gsize
inf_http_framing_feed (InfHttpFraming *framing, const char *data, gsize size_bytes)
{
  gsize at = 0;

  while (at < size_bytes && framing->state < INF_HTTP_FRAMING_DONE)
    {
      gsize n = MIN (inf_http_framing_get_opaque_bytes (framing), size_bytes - at);

      if (n > 0)
        inf_http_framing_skip (framing, n);
      else
        n = feed_line (framing, data + at, size_bytes - at);
      at += n;
    }
  return at;
}

/**
 * inf_http_framing_get_opaque_bytes:
 *
 * Returns: the number of upcoming bytes that belong to the message and need no parsing
 */
guint64
inf_http_framing_get_opaque_bytes (const InfHttpFraming *framing)
{
  if (framing->state == INF_HTTP_FRAMING_BODY || framing->state == INF_HTTP_FRAMING_CHUNK)
    return framing->left_bytes;
  return framing->state == INF_HTTP_FRAMING_UNTIL_CLOSED ? G_MAXUINT64 : 0;
}

/**
 * inf_http_framing_skip:
 * @size_bytes: from 1 to inf_http_framing_get_opaque_bytes()
 *
 * Advances @framing past bytes that the caller forwarded without passing them to
 * inf_http_framing_feed().
 */
void
inf_http_framing_skip (InfHttpFraming *framing, gsize size_bytes)
{
  if (framing->state == INF_HTTP_FRAMING_UNTIL_CLOSED)
    return;
  framing->left_bytes -= size_bytes;
  if (framing->left_bytes == 0)
    framing->state = framing->state == INF_HTTP_FRAMING_BODY ? INF_HTTP_FRAMING_DONE
                                                             : INF_HTTP_FRAMING_CHUNK_END;
}
