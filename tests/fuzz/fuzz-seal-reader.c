/* Random bytes never have a valid tag. So the input is a list of steps, of three bytes each, that
 * write records, damage them on the wire and read them. The data is a counter. */

#include "grid/runtime/seal/inf-seal-reader.h"
#include "grid/runtime/seal/inf-seal-writer.h"

#include <glib.h>

#define STEP_BYTES 3
#define MAX_STEPS 64
#define MODULUS 251

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

typedef enum
{
  STEP_WRITE,
  STEP_READ,
  STEP_ARRIVE,
  STEP_CHANGE,
  STEP_DROP,
  STEP_REPEAT,
  STEP_FORGE_HEADER,
  N_STEPS,
} Step;

typedef struct
{
  InfSealWriter writer;
  InfSealReader reader;
  GByteArray *wire;
  gsize arrived_bytes; /* the start of @wire that can be read */
  gsize written_bytes;
  gsize read_bytes;
  gboolean is_damaged;
} Connection;

static void
write_record (Connection *self, gsize size_bytes)
{
  g_autofree guint8 *bytes = g_malloc (size_bytes);
  const struct iovec buffer = { bytes, size_bytes };
  InfSealCursor data = inf_seal_cursor_of (&buffer, 1);

  for (gsize i = 0; i < size_bytes; i++)
    bytes[i] = (self->written_bytes + i) % MODULUS;
  struct iovec record = inf_seal_writer_prepare (&self->writer, &data);
  g_byte_array_append (self->wire, record.iov_base, record.iov_len);
  inf_seal_writer_advance (&self->writer, &data, record.iov_len);
  self->written_bytes += size_bytes - data.left_bytes;
}

static void
read_some (Connection *self, gsize size_bytes)
{
  g_autofree guint8 *bytes = g_malloc (size_bytes);
  const struct iovec buffers[]
      = { { bytes, size_bytes / 3 }, { bytes + size_bytes / 3, size_bytes - size_bytes / 3 } };
  InfSealCursor space = inf_seal_cursor_of (buffers, G_N_ELEMENTS (buffers));
  gboolean is_intact;

  for (;;)
    {
      is_intact = inf_seal_reader_deliver (&self->reader, &space);
      if (!is_intact)
        break;
      struct iovec input = inf_seal_reader_prepare (&self->reader, space.left_bytes);
      g_assert_true (input.iov_len > 0 || space.left_bytes == 0);
      gsize n_bytes = MIN (input.iov_len, MIN (self->arrived_bytes, self->wire->len));
      if (n_bytes == 0)
        break;
      memcpy (input.iov_base, self->wire->data, n_bytes);
      inf_seal_reader_advance (&self->reader, n_bytes);
      g_byte_array_remove_range (self->wire, 0, n_bytes);
      self->arrived_bytes -= n_bytes;
    }
  for (gsize i = 0; i < size_bytes - space.left_bytes; i++)
    g_assert_cmpuint (bytes[i], ==, self->read_bytes++ % MODULUS);
  g_assert_cmpuint (self->read_bytes, <=, self->written_bytes);
  /* With an empty socket, the program would not read again. */
  if (!self->is_damaged)
    g_assert_true (is_intact && (self->wire->len > 0 || self->read_bytes == self->written_bytes));
}

static void
damage (Connection *self, Step step, gsize number)
{
  guint8 header[INF_SEAL_HEADER_BYTES];
  guint32 size = GUINT32_TO_LE (number - 1);

  self->is_damaged = TRUE;
  if (step == STEP_FORGE_HEADER)
    {
      inf_seal_cipher_encrypt (&self->writer.cipher, INF_SEAL_PART_HEADER, header, &size,
                               sizeof size);
      g_byte_array_append (self->wire, header, sizeof header);
    }
  else if (self->wire->len == 0)
    return;
  else if (step == STEP_CHANGE)
    self->wire->data[number % self->wire->len]++;
  else if (step == STEP_DROP)
    g_byte_array_remove_range (self->wire, 0, MIN (number, self->wire->len));
  else
    {
      gsize n_bytes = MIN (number, self->wire->len);
      g_autofree guint8 *copy = g_memdup2 (self->wire->data, n_bytes);

      g_byte_array_prepend (self->wire, copy, n_bytes);
    }
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  static const guint8 key[INF_SEAL_KEY_BYTES];
  static const InfAead *aead;
  g_autofree Connection *self = g_new0 (Connection, 1);

  if (!aead)
    aead = inf_aead_load ();
  self->wire = g_byte_array_new ();
  g_assert_true (inf_seal_writer_start (&self->writer, aead, key));
  g_assert_true (inf_seal_reader_start (&self->reader, aead, key));
  for (gsize i = 0; i < MIN (size_bytes / STEP_BYTES, MAX_STEPS); i++)
    {
      const guint8 *bytes = data + i * STEP_BYTES;
      Step step = bytes[0] % 64 % N_STEPS;
      gsize number = 1 + (bytes[0] / 64 << 16 | bytes[1] << 8 | bytes[2]);

      if (step == STEP_WRITE)
        write_record (self, number);
      else if (step == STEP_READ)
        read_some (self, number);
      else if (step == STEP_ARRIVE)
        self->arrived_bytes += number;
      else
        damage (self, step, number);
    }
  inf_seal_cipher_clear (&self->writer.cipher);
  inf_seal_cipher_clear (&self->reader.cipher);
  g_byte_array_unref (self->wire);
  return 0;
}
