#include "grid/runtime/seal/inf-seal-reader.h"

#include <endian.h>
#include <string.h>

/* As for inf_seal_cipher_start(). */
bool
inf_seal_reader_start (InfSealReader *self, const InfAead *aead,
                       const uint8_t key[INF_SEAL_KEY_BYTES])
{
  self->state = INF_SEAL_READER_HEADER;
  self->start = 0;
  self->end = 0;
  return inf_seal_cipher_start (&self->cipher, aead, key);
}

static size_t
count_buffered (const InfSealReader *self)
{
  return self->end - self->start;
}

/* These four functions return the next state, or their own if they need more bytes or space. */

static InfSealReaderState
read_header (InfSealReader *self)
{
  const uint8_t *header = self->buffer + self->start;
  uint32_t size;

  if (count_buffered (self) < INF_SEAL_HEADER_BYTES)
    return INF_SEAL_READER_HEADER;
  if (!inf_seal_cipher_decrypt (&self->cipher, INF_SEAL_PART_HEADER, &size, header, sizeof size))
    return INF_SEAL_READER_DAMAGED;
  self->data_bytes = le32toh (size);
  if (self->data_bytes == 0 || self->data_bytes > INF_SEAL_MAX_DATA_BYTES)
    return INF_SEAL_READER_DAMAGED;
  self->start += INF_SEAL_HEADER_BYTES;
  return INF_SEAL_READER_BODY;
}

/* Decrypts in place. In the program's buffer, another thread could see forged data. */
static InfSealReaderState
read_body (InfSealReader *self)
{
  uint8_t *body = self->buffer + self->start;

  if (count_buffered (self) < self->data_bytes + INF_AEAD_TAG_BYTES)
    return INF_SEAL_READER_BODY;
  if (!inf_seal_cipher_decrypt (&self->cipher, INF_SEAL_PART_BODY, body, body, self->data_bytes))
    return INF_SEAL_READER_DAMAGED;
  inf_seal_cipher_end_record (&self->cipher);
  return INF_SEAL_READER_DATA;
}

static InfSealReaderState
read_data (InfSealReader *self, InfSealCursor *space)
{
  while (self->data_bytes > 0 && space->left_bytes > 0)
    {
      struct iovec piece = inf_seal_cursor_take (space, self->data_bytes);

      memcpy (piece.iov_base, self->buffer + self->start, piece.iov_len);
      self->start += piece.iov_len;
      self->data_bytes -= piece.iov_len;
    }
  if (self->data_bytes > 0)
    return INF_SEAL_READER_DATA;
  self->start += INF_AEAD_TAG_BYTES;
  return INF_SEAL_READER_TRAILER;
}

static InfSealReaderState
read_trailer (InfSealReader *self)
{
  if (count_buffered (self) < INF_SEAL_TRAILER_BYTES)
    return INF_SEAL_READER_TRAILER;
  if (self->buffer[self->start] != 0)
    return INF_SEAL_READER_DAMAGED;
  self->start += INF_SEAL_TRAILER_BYTES;
  return INF_SEAL_READER_HEADER;
}

/**
 * inf_seal_reader_deliver:
 * @space: the program's buffers, which it moves past the authentic data that it writes there
 *
 * Returns: %FALSE, now and from then on, if a record was changed, repeated, reordered or left out
 */
bool
inf_seal_reader_deliver (InfSealReader *self, InfSealCursor *space)
{
  InfSealReaderState before;

  do
    {
      before = self->state;
      switch (self->state)
        {
        case INF_SEAL_READER_HEADER:
          self->state = read_header (self);
          break;
        case INF_SEAL_READER_BODY:
          self->state = read_body (self);
          break;
        case INF_SEAL_READER_DATA:
          self->state = read_data (self, space);
          break;
        case INF_SEAL_READER_TRAILER:
          self->state = read_trailer (self);
          break;
        case INF_SEAL_READER_DAMAGED:
          return false;
        }
    }
  while (self->state != before);
  return true;
}

/* Returns how many bytes the buffer may hold. Within that many, each record that is complete with
 * its trailer fits into @space_bytes, together with those before it. */
static size_t
find_limit (const InfSealReader *self, size_t space_bytes)
{
  size_t records_bytes = space_bytes > 0 ? space_bytes + INF_SEAL_OVERHEAD_BYTES : 0;

  if (self->state == INF_SEAL_READER_TRAILER)
    return INF_SEAL_TRAILER_BYTES + records_bytes;
  if (space_bytes == 0)
    return 0;
  if (self->state == INF_SEAL_READER_HEADER)
    return records_bytes;
  if (self->data_bytes > space_bytes)
    return self->data_bytes + INF_AEAD_TAG_BYTES;
  return records_bytes - INF_SEAL_HEADER_BYTES;
}

/**
 * inf_seal_reader_prepare:
 * @space_bytes: what inf_seal_reader_deliver() has just left of the program's buffers
 *
 * Returns: where to receive more bytes. It is empty only if @space_bytes is 0
 */
struct iovec
inf_seal_reader_prepare (InfSealReader *self, size_t space_bytes)
{
  size_t limit_bytes = MIN (find_limit (self, space_bytes), sizeof self->buffer);
  size_t buffered_bytes = count_buffered (self);

  if (limit_bytes <= buffered_bytes)
    return (struct iovec){ 0 };
  if (self->start > 0)
    memmove (self->buffer, self->buffer + self->start, buffered_bytes);
  self->start = 0;
  self->end = buffered_bytes;
  return (struct iovec){ self->buffer + self->end, limit_bytes - buffered_bytes };
}

void
inf_seal_reader_advance (InfSealReader *self, size_t received_bytes)
{
  self->end += received_bytes;
}

bool
inf_seal_reader_is_within_record (const InfSealReader *self)
{
  return self->state != INF_SEAL_READER_HEADER || count_buffered (self) > 0;
}
