#pragma once

#include "common/inf-log-style.h"

#define INF_LOG_MAX_SEQUENCE_BYTES 64

/**
 * InfLogSanitizer:
 *
 * The parser state between chunks. Zero-initialize it before the first chunk.
 */
typedef struct
{
  gboolean is_for_terminal; /* keeps colors, erase-line and every carriage return in the text */
  InfLogStyle style;        /* of the next text */
  gboolean is_inside_line;  /* the last line has visible text */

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
void inf_log_sanitizer_finish (InfLogSanitizer *self, GString *out);
char *inf_log_sanitize (const char *text, gsize size_bytes);
