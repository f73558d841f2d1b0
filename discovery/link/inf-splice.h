#pragma once

#include <glib.h>

/**
 * InfSplice:
 * @in_fd: the source of the data to send, or -1 to send nothing
 * @out_fd: the destination of received data, or -1 to discard it; may equal @in_fd
 * @is_slow: whether @out_fd drains so slowly that a large window would only add delay
 *
 * The descriptors at one end of a channel. A function that receives an #InfSplice takes ownership
 * of the descriptors, even if it fails.
 */
typedef struct
{
  int in_fd;
  int out_fd;
  gboolean is_slow;
} InfSplice;

void inf_splice_close (const InfSplice *splice);
