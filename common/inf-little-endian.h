#pragma once

#include <glib.h>
#include <string.h>

/* Little-endian numbers of up to 8 bytes in wire formats. @data need not be aligned. */

static inline guint64
inf_le_read (const guint8 *data, gsize size_bytes)
{
  guint64 value = 0;

  memcpy (&value, data, size_bytes);
  return GUINT64_FROM_LE (value);
}

static inline void
inf_le_write (guint8 *data, gsize size_bytes, guint64 value)
{
  value = GUINT64_TO_LE (value);
  memcpy (data, &value, size_bytes);
}
