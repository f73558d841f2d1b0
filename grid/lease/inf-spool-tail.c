#include "grid/lease/inf-spool-tail.h"

struct _InfSpoolTail
{
  GByteArray *frames;
};

InfSpoolTail *
inf_spool_tail_new (void)
{
  InfSpoolTail *self = g_new0 (InfSpoolTail, 1);

  self->frames = g_byte_array_new ();
  return self;
}

void
inf_spool_tail_free (InfSpoolTail *self)
{
  g_byte_array_unref (self->frames);
  g_free (self);
}

/* Drops the first frames, until the others fit into %INF_SPOOL_TAIL_BYTES. */
static void
trim (InfSpoolTail *self)
{
  GByteArray *frames = self->frames;
  gsize start = 0;
  InfSpoolFrame frame;

  while (frames->len - start > INF_SPOOL_TAIL_BYTES)
    start += inf_spool_frame_parse (frames->data + start, frames->len - start, &frame);
  g_byte_array_remove_range (frames, 0, (guint)start);
}

/* Adds @data, in as many frames as it needs. */
void
inf_spool_tail_add (InfSpoolTail *self, InfSpoolFrameType type, const guint8 *data,
                    gsize size_bytes)
{
  while (size_bytes > 0)
    {
      gsize frame_bytes = MIN (size_bytes, INF_SPOOL_MAX_DATA_BYTES);
      guint8 header[INF_SPOOL_HEADER_BYTES];

      inf_spool_frame_write_header (header, type, frame_bytes);
      g_byte_array_append (self->frames, header, sizeof header);
      g_byte_array_append (self->frames, data, (guint)frame_bytes);
      data += frame_bytes;
      size_bytes -= frame_bytes;
      /* Trimming moves all the data, so it is done only now and then. */
      if (self->frames->len > 2 * INF_SPOOL_TAIL_BYTES)
        trim (self);
    }
}

/* Returns: (transfer full): the last whole frames. The tail is empty afterwards */
GBytes *
inf_spool_tail_take (InfSpoolTail *self)
{
  trim (self);
  GBytes *frames = g_byte_array_free_to_bytes (self->frames);
  self->frames = g_byte_array_new ();
  return frames;
}
