#pragma once

/**
 * InfSplice:
 * @in_fd: the source of the data to send, or -1 to send nothing
 * @out_fd: the destination of received data, or -1 to discard it; may equal @in_fd
 * @err_fd: standard error, which the serving side reads and the opening side writes; or -1
 *
 * The descriptors at one end of a channel. A function that receives a splice takes ownership of the
 * descriptors, even if it fails.
 */
typedef struct
{
  int in_fd;
  int out_fd;
  int err_fd;
} InfSplice;

void inf_splice_close (const InfSplice *splice);
