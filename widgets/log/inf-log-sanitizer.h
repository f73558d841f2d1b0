#pragma once

#include "widgets/log/inf-log-style.h"

#define INF_LOG_MAX_SEQUENCE_BYTES 64

/**
 * InfLogSanitizer:
 *
 * The parser state between chunks. Zero-initialize it before the first chunk.
 */
typedef struct
{
  InfLogStyle style; /* of the next text */

  /*< private >*/
  guint8 state;
  guint8 character[4]; /* an incomplete UTF-8 sequence */
  guint8 n_character;
  gboolean has_return; /* a '\r' was read and awaits the next byte */
  guint n_escape;      /* length of the current escape sequence */
  char parameters[INF_LOG_MAX_SEQUENCE_BYTES];
} InfLogSanitizer;

void inf_log_sanitizer_feed (InfLogSanitizer *self, const guint8 *data, gsize size_bytes,
                             GString *out, GArray *runs);
