#pragma once

#include <glib.h>

/**
 * InfObjectStreamEvent:
 * @INF_OBJECT_STREAM_MORE: nothing before there are more bytes
 * @INF_OBJECT_STREAM_BEGIN: the next object: @size_bytes long, of which @data_bytes are no holes
 * @INF_OBJECT_STREAM_MISSING: the sender has no such object; nothing of it follows
 * @INF_OBJECT_STREAM_DATA: @size_bytes of its content at @data
 * @INF_OBJECT_STREAM_HOLE: @size_bytes of its content are zeros
 * @INF_OBJECT_STREAM_END: the object is complete
 * @INF_OBJECT_STREAM_BROKEN: this is no such stream; nothing more can be read of it
 */
typedef enum
{
  INF_OBJECT_STREAM_MORE,
  INF_OBJECT_STREAM_BEGIN,
  INF_OBJECT_STREAM_MISSING,
  INF_OBJECT_STREAM_DATA,
  INF_OBJECT_STREAM_HOLE,
  INF_OBJECT_STREAM_END,
  INF_OBJECT_STREAM_BROKEN,
} InfObjectStreamEvent;

#define INF_OBJECT_STREAM_HEAD_BYTES 16
#define INF_OBJECT_STREAM_PART_BYTES 8

/**
 * InfObjectStream:
 * @data: (nullable): what the last event says, within the bytes that were given
 * @size_bytes: the same
 * @data_bytes: the same
 *
 * Reads objects that come one after the other; without I/O. All zero is a stream's beginning.
 */
typedef struct
{
  const guint8 *data;
  guint64 size_bytes;
  guint64 data_bytes;

  /*< private >*/
  int state;
  guint8 word[INF_OBJECT_STREAM_HEAD_BYTES];
  gsize n_word;
  guint64 left_bytes;
  guint64 left_data_bytes;
  guint64 part_bytes;
} InfObjectStream;

InfObjectStreamEvent inf_object_stream_read (InfObjectStream *stream, const guint8 **data,
                                             gsize *n_bytes);

void inf_object_stream_write_head (guint8 ret_head[INF_OBJECT_STREAM_HEAD_BYTES],
                                   guint64 size_bytes, guint64 data_bytes);
void inf_object_stream_write_missing (guint8 ret_head[INF_OBJECT_STREAM_HEAD_BYTES]);
void inf_object_stream_write_part (guint8 ret_part[INF_OBJECT_STREAM_PART_BYTES],
                                   guint64 size_bytes, gboolean is_hole);
