#pragma once

#include <glib.h>

/**
 * InfObjectStreamEvent:
 * @INF_OBJECT_STREAM_MORE: more input is needed
 * @INF_OBJECT_STREAM_BEGIN: an object of @size_bytes starts; @data_bytes excludes its holes
 * @INF_OBJECT_STREAM_MISSING: the sender does not have the next object
 * @INF_OBJECT_STREAM_DATA: @data holds the next @size_bytes of the object
 * @INF_OBJECT_STREAM_HOLE: the next @size_bytes of the object are zeros
 * @INF_OBJECT_STREAM_END: the object is complete
 * @INF_OBJECT_STREAM_BROKEN: the stream is malformed and cannot be read further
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
 * @data: (nullable): points into the caller's input
 *
 * An incremental parser for a sequence of objects. It does no I/O. The public fields describe the
 * last event. Initialize it with zeros.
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
