#pragma once

#include <glib.h>

/**
 * InfByteQueue:
 *
 * A FIFO of bytes that are waiting to be written to a descriptor. A zeroed structure is an empty
 * queue. The sender's flow-control credit bounds its size.
 */
typedef struct
{
  guint8 *data;
  gsize start;
  gsize end;
  gsize allocated;
} InfByteQueue;

gsize inf_byte_queue_get_size (const InfByteQueue *queue);
const guint8 *inf_byte_queue_peek (const InfByteQueue *queue);
void inf_byte_queue_add (InfByteQueue *queue, const guint8 *data, gsize size_bytes);
void inf_byte_queue_drop (InfByteQueue *queue, gsize size_bytes);
void inf_byte_queue_clear (InfByteQueue *queue);
