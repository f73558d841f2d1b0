#pragma once

#include <glib.h>

typedef enum
{
  INF_HTTP_FRAMING_TUNNEL,
  INF_HTTP_FRAMING_REQUEST,
  INF_HTTP_FRAMING_ANSWER,
  INF_HTTP_FRAMING_ANSWER_TO_HEAD,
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
 * @state: how far the message is
 * @is_last: whether its head says that the connection ends after it
 *
 * Finds the end of one message of HTTP/1 while its bytes go by. A plain value, without I/O.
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
  guint64 left_bytes; /* of the body or the chunk */
  char line[128];     /* its beginning */
  gsize line_bytes;   /* all of it so far */
  char previous;      /* the last of these */
} InfHttpFraming;

void inf_http_framing_init (InfHttpFraming *framing, InfHttpFramingKind kind);
gsize inf_http_framing_feed (InfHttpFraming *framing, const char *data, gsize size_bytes);
guint64 inf_http_framing_get_opaque_bytes (const InfHttpFraming *framing);
void inf_http_framing_skip (InfHttpFraming *framing, gsize size_bytes);
