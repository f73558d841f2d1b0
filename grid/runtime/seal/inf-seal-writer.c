#include "grid/runtime/seal/inf-seal-writer.h"

#include <endian.h>
#include <string.h>

/* As for inf_seal_cipher_start(). */
bool
inf_seal_writer_start (InfSealWriter *self, const InfAead *aead,
                       const uint8_t key[INF_SEAL_KEY_BYTES])
{
  self->record_bytes = 0;
  return inf_seal_cipher_start (&self->cipher, aead, key);
}

/**
 * inf_seal_writer_is_continued_by:
 * @data: must not be empty
 *
 * Returns: whether @data starts with the held-back byte, if there is one. A program may have
 * updated that byte where it is, for example in a window that another rank reads. The old value
 * then arrives, as it would if the kernel had taken all of the data
 */
bool
inf_seal_writer_is_continued_by (const InfSealWriter *self, InfSealCursor data)
{
  const uint8_t *first = inf_seal_cursor_take (&data, 1).iov_base;

  return self->record_bytes == 0 || first == self->held_address || *first == self->held_byte;
}

static void
seal_record (InfSealWriter *self, InfSealCursor *data)
{
  size_t data_bytes = MIN (data->left_bytes, INF_SEAL_MAX_DATA_BYTES);
  uint32_t size = htole32 ((uint32_t)data_bytes);
  uint8_t *body = self->record + INF_SEAL_HEADER_BYTES;

  /* The cipher may read each byte twice, so it must not see the program change one. */
  for (size_t done_bytes = 0; done_bytes < data_bytes;)
    {
      struct iovec piece = inf_seal_cursor_take (data, data_bytes - done_bytes);

      memcpy (body + done_bytes, piece.iov_base, piece.iov_len);
      done_bytes += piece.iov_len;
    }
  /* The last piece was not empty, so this stays within its buffer. */
  data->offset--;
  data->left_bytes++;
  self->held_address = (const uint8_t *)data->buffer->iov_base + data->offset;
  self->held_byte = body[data_bytes - 1];

  inf_seal_cipher_encrypt (&self->cipher, INF_SEAL_PART_HEADER, self->record, &size, sizeof size);
  inf_seal_cipher_encrypt (&self->cipher, INF_SEAL_PART_BODY, body, body, data_bytes);
  inf_seal_cipher_end_record (&self->cipher);

  self->record_bytes = data_bytes + INF_SEAL_OVERHEAD_BYTES;
  self->record[self->record_bytes - INF_SEAL_TRAILER_BYTES] = 0;
  self->sent_bytes = 0;
}

/* Returns the bytes to send next. Between records, it seals the start of @data, which must not be
 * empty, and moves it to the held-back byte. */
struct iovec
inf_seal_writer_prepare (InfSealWriter *self, InfSealCursor *data)
{
  if (self->record_bytes == 0)
    seal_record (self, data);
  return (struct iovec){ self->record + self->sent_bytes, self->record_bytes - self->sent_bytes };
}

/* Notes that prepared bytes were sent. At the record's end, @data moves past the held-back byte. */
void
inf_seal_writer_advance (InfSealWriter *self, InfSealCursor *data, size_t sent_bytes)
{
  self->sent_bytes += sent_bytes;
  if (self->sent_bytes < self->record_bytes)
    return;
  self->record_bytes = 0;
  inf_seal_cursor_take (data, 1);
}
