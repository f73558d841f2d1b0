#include "discovery/files/inf-object-stream.h"

#include "common/inf-little-endian.h"

#include <string.h>

/* An `infinity-objects` channel carries the requested objects in order. All numbers are 64 bits,
 * little-endian. Each object is:
 *
 *   size | data size | parts …
 *
 * A part is a length followed by that many bytes. If the top bit of the length is set, the part
 * is a hole and no bytes follow. Parts are never empty. All parts add up to the size, and the
 * data parts add up to the data size. If the sender lacks the object, both sizes are all ones
 * and no parts follow. */

#define MISSING G_MAXUINT64
#define HOLE ((guint64)1 << 63)

enum
{
  STATE_HEAD,
  STATE_PART,
  STATE_DATA,
  STATE_BROKEN,
};

/* Collects a number that may be split across reads. Returns whether @size bytes are buffered. */
static gboolean
take_word (InfObjectStream *stream, const guint8 **data, gsize *n_bytes, gsize size)
{
  gsize n = MIN (size - stream->n_word, *n_bytes);

  memcpy (stream->word + stream->n_word, *data, n);
  stream->n_word += n;
  *data += n;
  *n_bytes -= n;
  if (stream->n_word < size)
    return FALSE;
  stream->n_word = 0;
  return TRUE;
}

static InfObjectStreamEvent
fail_stream (InfObjectStream *stream)
{
  stream->state = STATE_BROKEN;
  return INF_OBJECT_STREAM_BROKEN;
}

static InfObjectStreamEvent
read_head (InfObjectStream *stream)
{
  guint64 size_bytes = inf_le_read (stream->word, 8);
  guint64 data_bytes = inf_le_read (stream->word + 8, 8);

  if (size_bytes == MISSING && data_bytes == MISSING)
    return INF_OBJECT_STREAM_MISSING;
  if (size_bytes > G_MAXINT64 || data_bytes > size_bytes)
    return fail_stream (stream);
  stream->size_bytes = stream->left_bytes = size_bytes;
  stream->data_bytes = stream->left_data_bytes = data_bytes;
  stream->state = STATE_PART;
  return INF_OBJECT_STREAM_BEGIN;
}

/* Parses the length that starts a run of data or a hole. Returns %INF_OBJECT_STREAM_MORE if data
 * follows. */
static InfObjectStreamEvent
read_part (InfObjectStream *stream)
{
  guint64 number = inf_le_read (stream->word, 8);
  guint64 size_bytes = number & ~HOLE;

  if (size_bytes == 0 || size_bytes > stream->left_bytes
      || size_bytes > (number & HOLE ? stream->left_bytes - stream->left_data_bytes
                                     : stream->left_data_bytes))
    return fail_stream (stream);
  stream->left_bytes -= size_bytes;
  if (number & HOLE)
    {
      stream->size_bytes = size_bytes;
      return INF_OBJECT_STREAM_HOLE;
    }
  stream->left_data_bytes -= size_bytes;
  stream->part_bytes = size_bytes;
  stream->state = STATE_DATA;
  return INF_OBJECT_STREAM_MORE;
}

static InfObjectStreamEvent
read_data (InfObjectStream *stream, const guint8 **data, gsize *n_bytes)
{
  gsize n = (gsize)MIN (stream->part_bytes, *n_bytes);

  stream->data = *data;
  stream->size_bytes = n;
  stream->part_bytes -= n;
  *data += n;
  *n_bytes -= n;
  if (stream->part_bytes == 0)
    stream->state = STATE_PART;
  return INF_OBJECT_STREAM_DATA;
}

/**
 * inf_object_stream_read:
 * @data: (inout): untrusted input; advanced past the consumed bytes
 * @n_bytes: (inout): the remaining length
 *
 * Call this until it returns %INF_OBJECT_STREAM_MORE or %INF_OBJECT_STREAM_BROKEN.
 *
 * Returns: the next event
 */
InfObjectStreamEvent
inf_object_stream_read (InfObjectStream *stream, const guint8 **data, gsize *n_bytes)
{
  for (;;)
    switch (stream->state)
      {
      case STATE_HEAD:
        if (!take_word (stream, data, n_bytes, INF_OBJECT_STREAM_HEAD_BYTES))
          return INF_OBJECT_STREAM_MORE;
        return read_head (stream);
      case STATE_PART:
        if (stream->left_bytes == 0)
          {
            if (stream->left_data_bytes > 0)
              return fail_stream (stream);
            stream->state = STATE_HEAD;
            return INF_OBJECT_STREAM_END;
          }
        if (!take_word (stream, data, n_bytes, INF_OBJECT_STREAM_PART_BYTES))
          return INF_OBJECT_STREAM_MORE;
        InfObjectStreamEvent event = read_part (stream);
        if (event != INF_OBJECT_STREAM_MORE)
          return event;
        break;
      case STATE_DATA:
        return *n_bytes > 0 ? read_data (stream, data, n_bytes) : INF_OBJECT_STREAM_MORE;
      default:
        return INF_OBJECT_STREAM_BROKEN;
      }
}

void
inf_object_stream_write_head (guint8 ret_head[INF_OBJECT_STREAM_HEAD_BYTES], guint64 size_bytes,
                              guint64 data_bytes)
{
  inf_le_write (ret_head, 8, size_bytes);
  inf_le_write (ret_head + 8, 8, data_bytes);
}

void
inf_object_stream_write_missing (guint8 ret_head[INF_OBJECT_STREAM_HEAD_BYTES])
{
  inf_object_stream_write_head (ret_head, MISSING, MISSING);
}

/**
 * inf_object_stream_write_part:
 * @ret_part: (out): the encoded header of a run of data or zeros
 * @size_bytes: the length of the run; must be greater than 0
 * @is_hole: whether the bytes are zeros, which are not sent
 */
void
inf_object_stream_write_part (guint8 ret_part[INF_OBJECT_STREAM_PART_BYTES], guint64 size_bytes,
                              gboolean is_hole)
{
  inf_le_write (ret_part, 8, size_bytes | (is_hole ? HOLE : 0));
}
