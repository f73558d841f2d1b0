#include "grid/lease/inf-spool-frame.h"

/* @size_bytes: at most %INF_SPOOL_MAX_DATA_BYTES */
void
inf_spool_frame_write_header (guint8 *header, InfSpoolFrameType type, gsize size_bytes)
{
  header[0] = (guint8)type;
  header[1] = (guint8)(size_bytes >> 8);
  header[2] = (guint8)size_bytes;
}

/**
 * inf_spool_frame_parse:
 * @bytes: untrusted
 * @ret_frame: (out): borrows from @bytes; its type may be unknown
 *
 * Returns: the size of the first frame with its header, or 0 if that frame is incomplete
 */
gsize
inf_spool_frame_parse (const guint8 *bytes, gsize size_bytes, InfSpoolFrame *ret_frame)
{
  if (size_bytes < INF_SPOOL_HEADER_BYTES)
    return 0;
  gsize data_bytes = (gsize)bytes[1] << 8 | bytes[2];
  if (data_bytes > size_bytes - INF_SPOOL_HEADER_BYTES)
    return 0;
  *ret_frame = (InfSpoolFrame){ bytes[0], bytes + INF_SPOOL_HEADER_BYTES, data_bytes };
  return INF_SPOOL_HEADER_BYTES + data_bytes;
}
