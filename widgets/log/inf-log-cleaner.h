#pragma once

#include "widgets/log/inf-log-style.h"

#define INF_LOG_MAX_SEQUENCE_BYTES 64

/**
 * InfLogCleaner:
 *
 * Where in a stream of bytes the last piece ended; zeroed before the first.
 */
typedef struct
{
  /*< private >*/
  guint8 state;
  guint8 character[4]; /* one that is not complete yet */
  guint8 n_character;
  gboolean has_return; /* a carriage return waits for what comes after it */
  guint n_escape;      /* bytes of the escape sequence so far */
  char parameters[INF_LOG_MAX_SEQUENCE_BYTES];
  InfLogStyle style;
} InfLogCleaner;

void inf_log_cleaner_feed (InfLogCleaner *self, const guint8 *data, gsize size_bytes, GString *out,
                           GArray *runs);
