#include "common/inf-wire.h"
#include "common/record/inf-message-body.h"
#include "tests/common/sample-record.h"

/* Compares the direct reader and writer with GLib's serializer. */

typedef struct
{
  guint64 number;
  gboolean flag;
} Fixed;

typedef struct
{
  GBytes *data;
} Blob;

typedef struct
{
  GBytes *first;
  Fixed fixed;
  GPtrArray *fixeds;
  GPtrArray *blobs;
  char name[4];
  GVariant *dictionary;
  GBytes *last;
} Page;

static const InfField fixed_fields[]
    = { { "number", INF_UINT64 (Fixed, number) }, { "flag", INF_BOOLEAN (Fixed, flag) } };
static const InfRecordType fixed_type = { "fixed sample", INF_FIELDS (Fixed, fixed_fields) };
static const InfField blob_fields[] = { { "data", INF_BYTES (Blob, data) } };
static const InfRecordType blob_type = { "blob sample", INF_FIELDS (Blob, blob_fields) };
static const InfField page_fields[] = {
  { "first", INF_BYTES (Page, first), .flags = INF_FIELD_NULLABLE },
  { "fixed", INF_RECORD (Page, fixed, fixed_type) },
  { "fixeds", INF_LIST (Page, fixeds, fixed_type) },
  { "blobs", INF_LIST (Page, blobs, blob_type), .max = 3 },
  { "name", INF_CHARS (Page, name) },
  { "dictionary", INF_DICTIONARY (Page, dictionary) },
  { "last", INF_BYTES (Page, last) },
};
static const InfRecordType page_type = { "page sample", INF_FIELDS (Page, page_fields) };

static GString *
write_like_glib (const InfRecordType *type, gconstpointer record)
{
  g_autoptr (GVariant) native = g_variant_ref_sink (inf_record_to_variant (type, record));
  g_autoptr (GVariant) expected = inf_wire_to_little_endian (native);
  GString *body = g_string_new (NULL);

  inf_message_body_write (type, record, body);
  g_assert_cmpmem (body->str, body->len, g_variant_get_data (expected),
                   g_variant_get_size (expected));
  return body;
}

/* Returns: whether the data is valid */
static gboolean
read_like_glib (const InfRecordType *type, const void *data, gsize size_bytes)
{
  g_autofree char *signature = inf_record_dup_signature (type);
  g_autofree void *exact = g_memdup2 (size_bytes ? data : "", MAX (size_bytes, 1));
  g_autoptr (GVariant) value = inf_wire_read_variant (G_VARIANT_TYPE (signature), data, size_bytes);
  gpointer expected = value ? inf_record_from_variant (type, value, NULL) : NULL;
  gpointer actual = inf_message_body_read (type, exact, size_bytes);

  /* Only GLib reads a dictionary with other keys. */
  if (!actual && type->form != INF_RECORD_TUPLE)
    g_clear_pointer (&expected, inf_record_unref);
  g_assert_cmpint (actual != NULL, ==, expected != NULL);
  if (!actual)
    return FALSE;
  g_autoptr (GString) actual_body = write_like_glib (type, actual);
  g_autoptr (GString) expected_body = write_like_glib (type, expected);
  g_assert_true (g_string_equal (actual_body, expected_body));
  inf_record_unref (actual);
  inf_record_unref (expected);
  return TRUE;
}

static void
check_with_damage (const InfRecordType *type, gconstpointer record)
{
  g_autoptr (GString) body = write_like_glib (type, record);

  g_assert_true (read_like_glib (type, body->str, body->len));
  for (gsize i = 0; i < body->len; i++)
    {
      read_like_glib (type, body->str, i);
      for (guint bit = 0; bit < 8; bit++)
        {
          body->str[i] ^= 1 << bit;
          read_like_glib (type, body->str, body->len);
          body->str[i] ^= 1 << bit;
        }
    }
}

static void
test_every_field_type (gconstpointer type)
{
  g_autoptr (Sample) sample = inf_record_new (type);

  check_with_damage (type, sample);
  inf_set_string (&sample->word, g_strdup ("größe"));
  inf_set_strv (&sample->words, g_strsplit ("a b", " ", -1));
  g_ptr_array_add (sample->hosts, inf_record_new (&host_type));
  g_ptr_array_add (sample->hosts, inf_record_new (&host_type));
  check_with_damage (type, sample);
}

/* Flipping bits cannot remove, repeat or reorder a key. */
static void
test_unexpected_keys (void)
{
  static const struct
  {
    const char *text;
    gboolean is_read;
  } cases[] = {
    { "{'flag': <false>, 'text': <'a'>}", TRUE },
    { "{'text': <'a'>, 'flag': <false>}" },
    { "{'text': <'a'>, 'text': <'b'>}" },
    { "{'text': <'a'>, 'unknown': <1>}" },
    { "{'text': <1>}" },
    { "{'flag': <false>}" },
    { "{'word': <'no-text'>}" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GVariant) value = g_variant_ref_sink (g_variant_new_parsed (cases[i].text));
      gboolean is_read = read_like_glib (&sample_types[INF_RECORD_DICTIONARY],
                                         g_variant_get_data (value), g_variant_get_size (value));

      g_assert_cmpint (is_read, ==, cases[i].is_read);
    }
}

/* Offsets become wider when a container exceeds 255 or 65,535 bytes. */
static void
test_offset_widths (void)
{
  static const gsize ranges[][2] = { { 0, 270 }, { 65440, 65550 } };
  static const guint8 zeros[65550];

  for (guint i = 0; i < G_N_ELEMENTS (ranges); i++)
    for (gsize size_bytes = ranges[i][0]; size_bytes < ranges[i][1]; size_bytes++)
      {
        g_autoptr (GBytes) data = g_bytes_new_static (zeros, size_bytes);
        g_autoptr (GPtrArray) fixeds = g_ptr_array_new (), blobs = g_ptr_array_new ();
        Fixed fixed = { G_MAXUINT64, TRUE };
        Blob empty = { NULL }, full = { data };
        const Page nested = { NULL, fixed, fixeds, blobs, "abc" }, flat = { .last = data };

        g_ptr_array_add (fixeds, &fixed);
        g_ptr_array_add (fixeds, &fixed);
        g_ptr_array_add (blobs, &empty);
        g_ptr_array_add (blobs, &full);
        for (guint j = 0; j < 2; j++)
          {
            g_autoptr (GString) body = write_like_glib (&page_type, j ? &flat : &nested);
            gpointer copy = inf_message_body_read (&page_type, body->str, body->len);

            g_assert_nonnull (copy);
            g_autoptr (GString) copy_body = write_like_glib (&page_type, copy);
            g_assert_true (g_string_equal (body, copy_body));
            inf_record_unref (copy);
          }
        if (size_bytes == 0 || size_bytes == 256)
          check_with_damage (&page_type, &nested);
      }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_data_func ("/message-body/tuple", &sample_types[INF_RECORD_TUPLE],
                        test_every_field_type);
  g_test_add_data_func ("/message-body/dictionary", &sample_types[INF_RECORD_DICTIONARY],
                        test_every_field_type);
  g_test_add_func ("/message-body/unexpected-keys", test_unexpected_keys);
  g_test_add_func ("/message-body/offset-widths", test_offset_widths);
  return g_test_run ();
}
