#pragma once

#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>
#include <sys/uio.h>

/* A position in the buffers of a readv() or writev(). */
typedef struct
{
  const struct iovec *buffer;
  size_t offset;
  size_t left_bytes;
} InfSealCursor;

static inline InfSealCursor
inf_seal_cursor_of (const struct iovec *buffers, size_t n_buffers)
{
  InfSealCursor cursor = { buffers };

  for (size_t i = 0; i < n_buffers; i++)
    cursor.left_bytes += buffers[i].iov_len;
  return cursor;
}

/* Returns the next contiguous piece, of at most @max_bytes, and moves past it. Bytes must be left.
 */
static inline struct iovec
inf_seal_cursor_take (InfSealCursor *self, size_t max_bytes)
{
  while (self->offset == self->buffer->iov_len)
    {
      self->buffer++;
      self->offset = 0;
    }
  const struct iovec piece = { (uint8_t *)self->buffer->iov_base + self->offset,
                               MIN (max_bytes, self->buffer->iov_len - self->offset) };

  self->offset += piece.iov_len;
  self->left_bytes -= piece.iov_len;
  return piece;
}
