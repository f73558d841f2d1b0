#include "grid/runtime/seal/inf-seal-reader.h"
#include "grid/runtime/seal/inf-seal-writer.h"

#include <glib.h>
#include <openssl/evp.h>

static const guint8 key[INF_SEAL_KEY_BYTES + 1] = "sixteen byte keyand a vector";
static const char *const words[]
    = { "first", "other", "a third word that is over two blocks long" };
static const InfAead *aead;

typedef struct
{
  InfSealWriter *writer;
  GBytes *records[G_N_ELEMENTS (words)];
} Fixture;

static GBytes *
seal (InfSealWriter *writer, const char *text)
{
  const struct iovec buffer = { (void *)text, strlen (text) };
  InfSealCursor data = inf_seal_cursor_of (&buffer, 1);
  struct iovec record = inf_seal_writer_prepare (writer, &data);

  inf_seal_writer_advance (writer, &data, record.iov_len);
  g_assert_cmpuint (data.left_bytes, ==, 0);
  return g_bytes_new (record.iov_base, record.iov_len);
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->writer = g_new0 (InfSealWriter, 1);
  g_assert_true (inf_seal_writer_start (fixture->writer, aead, key));
  for (guint i = 0; i < G_N_ELEMENTS (words); i++)
    fixture->records[i] = seal (fixture->writer, words[i]);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  for (guint i = 0; i < G_N_ELEMENTS (words); i++)
    g_bytes_unref (fixture->records[i]);
  inf_seal_cipher_clear (&fixture->writer->cipher);
  g_free (fixture->writer);
}

/* @order: a digit for each record */
static GByteArray *
join (Fixture *fixture, const char *order)
{
  GByteArray *stream = g_byte_array_new ();

  for (; *order; order++)
    {
      GBytes *record = fixture->records[*order - '0'];

      g_byte_array_append (stream, g_bytes_get_data (record, NULL), g_bytes_get_size (record));
    }
  return stream;
}

/* Returns all that the program's buffer holds afterwards, and how the stream has ended. */
static char *
read_all (const GByteArray *stream)
{
  g_autofree InfSealReader *reader = g_new0 (InfSealReader, 1);
  char text[200] = "";
  const struct iovec buffer = { text, sizeof text - 1 };
  InfSealCursor space = inf_seal_cursor_of (&buffer, 1);

  g_assert_true (inf_seal_reader_start (reader, aead, key));
  struct iovec input = inf_seal_reader_prepare (reader, space.left_bytes);
  g_assert_cmpuint (stream->len, <=, input.iov_len);
  memcpy (input.iov_base, stream->data, stream->len);
  inf_seal_reader_advance (reader, stream->len);
  bool is_intact = inf_seal_reader_deliver (reader, &space);
  g_assert_cmpint (inf_seal_reader_deliver (reader, &space), ==, is_intact);
  for (gsize i = buffer.iov_len - space.left_bytes; i < sizeof text; i++)
    g_assert_true (text[i] == 0);
  inf_seal_cipher_clear (&reader->cipher);
  if (!is_intact)
    return g_strconcat (text, " damaged", NULL);
  return g_strconcat (text, inf_seal_reader_is_within_record (reader) ? " incomplete" : "", NULL);
}

static void
assert_read (const GByteArray *stream, const char *expected)
{
  g_autofree char *found = read_all (stream);

  g_assert_cmpstr (found, ==, expected);
}

static void
test_only_the_right_order_is_read (Fixture *fixture, gconstpointer data)
{
  static const char *const cases[][2] = {
    { "01", "firstother" },    { "00", "first damaged" },       { "10", " damaged" },
    { "02", "first damaged" }, { "011", "firstother damaged" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GByteArray) stream = join (fixture, cases[i][0]);

      assert_read (stream, cases[i][1]);
    }
}

/* No case may wait for more bytes, although the record is the last. */
static void
test_each_changed_bit_is_noticed (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GByteArray) stream = join (fixture, "01");

  for (gsize i = g_bytes_get_size (fixture->records[0]); i < stream->len; i++)
    for (guint bit = 1; bit < 256; bit *= 2)
      {
        stream->data[i] ^= bit;
        assert_read (stream, i == stream->len - 1 ? "firstother damaged" : "first damaged");
        stream->data[i] ^= bit;
      }
}

static void
test_each_cut_is_noticed (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GByteArray) stream = join (fixture, "01");

  g_byte_array_set_size (stream, stream->len - INF_SEAL_TRAILER_BYTES);
  assert_read (stream, "firstother incomplete");
  while (stream->len > g_bytes_get_size (fixture->records[0]) + 1)
    {
      g_byte_array_set_size (stream, stream->len - 1);
      assert_read (stream, "first incomplete");
    }
}

static void
test_header_and_body_cannot_be_exchanged (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GByteArray) stream = g_byte_array_new ();

  g_assert_true (inf_seal_writer_start (fixture->writer, aead, key));
  g_autoptr (GBytes) record = seal (fixture->writer, "four");
  const guint8 *header = g_bytes_get_data (record, NULL);
  g_byte_array_append (stream, header, INF_SEAL_HEADER_BYTES);
  g_byte_array_append (stream, header, INF_SEAL_HEADER_BYTES);
  assert_read (stream, " damaged");
}

/* Returns whether OpenSSL finds @text in the body of record @number, under the first key. */
static gboolean
has_first_key (GBytes *record, guint64 number, const char *text)
{
  const guint8 *body = (const guint8 *)g_bytes_get_data (record, NULL) + INF_SEAL_HEADER_BYTES;
  EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new ();
  guint8 nonce[INF_AEAD_NONCE_BYTES], plaintext[64] = { 0 };
  int size = strlen (text), n_done = 0;

  memcpy (nonce, key + INF_AEAD_KEY_BYTES, sizeof nonce);
  for (guint i = 0; i < sizeof number; i++)
    nonce[i] ^= number >> (8 * i);
  nonce[sizeof number] ^= INF_SEAL_PART_BODY;
  g_assert_true (EVP_DecryptInit_ex (context, EVP_aes_128_ocb (), NULL, key, nonce));
  g_assert_true (EVP_CIPHER_CTX_ctrl (context, EVP_CTRL_AEAD_SET_TAG, INF_AEAD_TAG_BYTES,
                                      (void *)(body + size)));
  g_assert_true (EVP_DecryptUpdate (context, plaintext, &n_done, body, size));
  gboolean is_authentic = EVP_DecryptFinal_ex (context, plaintext + n_done, &n_done) > 0;
  EVP_CIPHER_CTX_free (context);
  return is_authentic && g_str_equal (plaintext, text);
}

static void
test_openssl_agrees (Fixture *fixture, gconstpointer data)
{
  for (guint i = 0; i < G_N_ELEMENTS (words); i++)
    g_assert_true (has_first_key (fixture->records[i], i, words[i]));
}

static void
test_key_is_replaced (Fixture *fixture, gconstpointer data)
{
  g_autofree InfSealReader *reader = g_new0 (InfSealReader, 1);
  guint64 first = INF_SEAL_RECORDS_PER_KEY - 1;

  g_assert_true (inf_seal_reader_start (reader, aead, key));
  fixture->writer->cipher.n_records = first;
  reader->cipher.n_records = first;
  for (guint i = 0; i < G_N_ELEMENTS (words); i++)
    {
      g_autoptr (GBytes) record = seal (fixture->writer, words[i]);
      char text[64] = "";
      const struct iovec buffer = { text, sizeof text };
      InfSealCursor space = inf_seal_cursor_of (&buffer, 1);

      g_assert_cmpint (has_first_key (record, first + i, words[i]), ==, i == 0);
      memcpy (inf_seal_reader_prepare (reader, sizeof text).iov_base,
              g_bytes_get_data (record, NULL), g_bytes_get_size (record));
      inf_seal_reader_advance (reader, g_bytes_get_size (record));
      g_assert_true (inf_seal_reader_deliver (reader, &space));
      g_assert_cmpstr (text, ==, words[i]);
    }
  inf_seal_cipher_clear (&reader->cipher);
}

/* A peer has the key, so it can give any size a valid tag. */
static void
test_authentic_invalid_size_is_refused (Fixture *fixture, gconstpointer data)
{
  const guint32 sizes[] = { 0, INF_SEAL_MAX_DATA_BYTES + 1, G_MAXUINT32 };

  for (guint i = 0; i < G_N_ELEMENTS (sizes); i++)
    {
      g_autoptr (GByteArray) stream
          = g_byte_array_set_size (g_byte_array_new (), INF_SEAL_HEADER_BYTES);
      guint32 size = GUINT32_TO_LE (sizes[i]);

      g_assert_true (inf_seal_writer_start (fixture->writer, aead, key));
      inf_seal_cipher_encrypt (&fixture->writer->cipher, INF_SEAL_PART_HEADER, stream->data, &size,
                               sizeof size);
      assert_read (stream, " damaged");
    }
}

#define ADD(name, test) g_test_add ("/seal-records/" name, Fixture, NULL, set_up, test, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  aead = inf_aead_load ();
  ADD ("only-the-right-order-is-read", test_only_the_right_order_is_read);
  ADD ("each-changed-bit-is-noticed", test_each_changed_bit_is_noticed);
  ADD ("each-cut-is-noticed", test_each_cut_is_noticed);
  ADD ("header-and-body-cannot-be-exchanged", test_header_and_body_cannot_be_exchanged);
  ADD ("openssl-agrees", test_openssl_agrees);
  ADD ("key-is-replaced", test_key_is_replaced);
  ADD ("authentic-invalid-size-is-refused", test_authentic_invalid_size_is_refused);
  return g_test_run ();
}
