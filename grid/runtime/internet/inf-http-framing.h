#pragma once

#include <glib.h>

typedef enum
{
  INF_HTTP_FRAMING_TUNNEL,
  INF_HTTP_FRAMING_REQUEST,
  INF_HTTP_FRAMING_RESPONSE,
  INF_HTTP_FRAMING_HEAD_RESPONSE,
} InfHttpFramingKind;

typedef enum
{
  INF_HTTP_FRAMING_FIRST_LINE,
  INF_HTTP_FRAMING_HEADERS,
  INF_HTTP_FRAMING_BODY,
  INF_HTTP_FRAMING_CHUNK_SIZE,
  INF_HTTP_FRAMING_CHUNK,
  INF_HTTP_FRAMING_CHUNK_END,
  INF_HTTP_FRAMING_TRAILERS,
  INF_HTTP_FRAMING_UNTIL_CLOSED,
  INF_HTTP_FRAMING_DONE,
  INF_HTTP_FRAMING_BROKEN,
} InfHttpFramingState;

/**
 * InfHttpFraming:
 * @is_last: whether the headers say that the connection closes after this message
 *
 * Finds the end of one HTTP/1 message in a byte stream. It does no I/O and needs no cleanup.
 */
typedef struct
{
  InfHttpFramingState state;
  gboolean is_last;

  /*< private >*/
  InfHttpFramingKind kind;
  guint status;
  gboolean has_length;
  gboolean is_chunked;
  guint64 left_bytes; /* bytes remaining in the body or chunk */
  char line[128];     /* the first bytes of the current line */
  gsize line_bytes;   /* the full length of the line so far */
  char previous;      /* the last byte of the line so far */
} InfHttpFraming;

void inf_http_framing_init (InfHttpFraming *framing, InfHttpFramingKind kind);
gsize inf_http_framing_feed (InfHttpFraming *framing, const char *data, gsize size_bytes);
guint64 inf_http_framing_get_opaque_bytes (const InfHttpFraming *framing);
void inf_http_framing_skip (InfHttpFraming *framing, gsize size_bytes);
