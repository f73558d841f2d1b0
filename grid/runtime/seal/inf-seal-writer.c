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

static uint8_t
peek (InfSealCursor data)
{
  return *(const uint8_t *)inf_seal_cursor_take (&data, 1).iov_base;
}

/* Returns whether @data, which must not be empty, starts with the held-back byte, if there is one.
 */
bool
inf_seal_writer_is_continued_by (const InfSealWriter *self, InfSealCursor data)
{
  return self->record_bytes == 0 || peek (data) == self->held_byte;
}

/* Returns the next bytes of @data in one piece. If they are scattered, it copies them to @scratch.
 */
static const void *
gather (InfSealCursor *data, size_t size_bytes, uint8_t *scratch)
{
  for (size_t done_bytes = 0; done_bytes < size_bytes;)
    {
      struct iovec piece = inf_seal_cursor_take (data, size_bytes - done_bytes);

      if (piece.iov_len == size_bytes)
        return piece.iov_base;
      memcpy (scratch + done_bytes, piece.iov_base, piece.iov_len);
      done_bytes += piece.iov_len;
    }
  return scratch;
}

static void
seal_record (InfSealWriter *self, InfSealCursor *data)
{
  size_t data_bytes = MIN (data->left_bytes, INF_SEAL_MAX_DATA_BYTES);
  uint32_t size = htole32 ((uint32_t)data_bytes);
  uint8_t *body = self->record + INF_SEAL_HEADER_BYTES;
  const void *plaintext = gather (data, data_bytes, body);

  inf_seal_cipher_encrypt (&self->cipher, INF_SEAL_PART_HEADER, self->record, &size, sizeof size);
  inf_seal_cipher_encrypt (&self->cipher, INF_SEAL_PART_BODY, body, plaintext, data_bytes);
  inf_seal_cipher_end_record (&self->cipher);

  self->record_bytes = data_bytes + INF_SEAL_OVERHEAD_BYTES;
  self->record[self->record_bytes - INF_SEAL_TRAILER_BYTES] = 0;
  self->sent_bytes = 0;
  /* The last piece was not empty, so this stays within its buffer. */
  data->offset--;
  data->left_bytes++;
  self->held_byte = peek (*data);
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
