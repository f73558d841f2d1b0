#include "common/inf-error.h"
#include "tests/common/sample-record.h"

#define TUPLE (&sample_types[INF_RECORD_TUPLE])
#define DICTIONARY (&sample_types[INF_RECORD_DICTIONARY])
#define STRICT (&sample_types[INF_RECORD_STRICT_DICTIONARY])

static Sample *
parse (const InfRecordType *type, const char *text, GError **error)
{
  g_autoptr (GVariant) value = g_variant_parse (NULL, text, NULL, NULL, NULL);

  g_assert_nonnull (value);
  return inf_record_from_variant (type, value, error);
}

static void
test_round_trip (void)
{
  g_autoptr (GBytes) data = g_bytes_new ("\0ab", 3);
  g_autoptr (GPtrArray) hosts = g_ptr_array_new ();
  g_auto (GStrv) words = g_strsplit ("a b", " ", -1);
  char name[] = "ada", text[] = "größe";
  Host host = { name, 4 };
  const Sample sample = { 2,     5,    2000, 255,  10,    G_MININT64, G_MAXINT64,     0.5,
                          RED,   text, NULL, NULL, words, data,       { 1, 2, 3, 4 }, host,
                          hosts, 0,    TRUE, 9 };

  g_ptr_array_add (hosts, &host);
  for (guint i = 0; i < G_N_ELEMENTS (sample_types); i++)
    {
      g_autoptr (GBytes) bytes = inf_message_encode (&sample_types[i], &sample);
      g_autoptr (GError) error = NULL;
      g_autoptr (Sample) copy = inf_message_decode (&sample_types[i], bytes, &error);

      g_assert_no_error (error);
      g_assert_true (copy->flag == TRUE && copy->small == 5 && copy->port == 2000);
      g_assert_true (copy->status == 255 && copy->count == 10 && copy->offset == G_MININT64);
      g_assert_true (copy->size_bytes == G_MAXINT64 && copy->progress == 0.5 && copy->color == RED);
      g_assert_cmpstr (copy->text, ==, text);
      g_assert_null (copy->word);
      g_assert_cmpstr (copy->reason, ==, "");
      g_assert_cmpstrv (copy->words, words);
      g_assert_true (g_bytes_equal (copy->data, data));
      g_assert_cmpmem (copy->id, 4, sample.id, 4);
      g_assert_cmpstr (copy->first.name, ==, name);
      g_assert_cmpuint (((Host *)copy->hosts->pdata[0])->slots, ==, 4);
      g_assert_true (copy->has_retries && copy->added == 9);
    }
}

static void
test_defaults (void)
{
  g_autoptr (Sample) sample = parse (DICTIONARY, "{'text': <'a'>, 'new': <1>}", NULL);
  g_autoptr (GVariant) value = g_variant_ref_sink (inf_record_to_variant (DICTIONARY, sample));

  g_assert_true (sample->flag && sample->status == -1 && sample->count == 3);
  g_assert_true (sample->progress == -1 && sample->color == GREEN && sample->first.slots == 1);
  g_assert_true (!sample->words[0] && sample->hosts->len == 0 && !sample->has_retries);
  g_assert_true (g_variant_lookup (value, "count", "u", NULL));
  g_assert_false (g_variant_lookup (value, "retries", "u", NULL));
  g_assert_false (g_variant_lookup (value, "added", "u", NULL));
}

static void
test_errors_name_the_field (void)
{
  static const char *const cases[][2] = {
    { "'count': <@u 11>", "'count' must be between 1 and 10" },
    { "'count': <@u 0>", "'count' must be between 1 and 10" },
    { "'count': <'1'>", "'count' must have type u, not s" },
    { "'port': <@q 80>", "'port' must be at least 1024" },
    { "'status': <-2>", "'status' must be between -1 and 255" },
    { "'size-bytes': <@t 9223372036854775808>", "'size-bytes' is too large" },
    { "'progress': <nan>", "'progress' must be between -1 and 1" },
    { "'color': <'blue'>", "'color' must be one of: red, green" },
    { "'text': <'123456789'>", "'text' must have at most 8 bytes" },
    { "'word': <'a'>", "'word' must have at least 2 bytes" },
    { "'word': <'a b\\nc'>", "'word' cannot be 'a b c'" },
    { "'words': <['a', 'b c']>", "'words' cannot be 'b c'" },
    { "'words': <['a', 'b', 'c']>", "'words' must have at most 2 items" },
    { "'data': <b'abc'>", "'data' must have at most 3 bytes" },
    { "'id': <b'ab'>", "'id' must be 4 bytes long" },
    { "'first': <1>", "'first' is an invalid host: must have type r, not i" },
    { "'first': <('a',)>", "'first' is an invalid host: 'slots' is missing" },
    { "'hosts': <[('a', @u 5)]>", "'hosts' has an invalid host: 'slots' must be between 1 and 4" },
    { "'small': <@q 4>", "'small' exceeds 'count'" },
    { "'cuont': <@u 1>", "unknown key 'cuont'" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *text = g_strdup_printf ("{'text': <'a'>, %s}", cases[i][0]);
      g_autofree char *message = g_strconcat ("invalid sample: ", cases[i][1], NULL);
      g_autoptr (GError) error = NULL;

      g_assert_null (parse (STRICT, text, &error));
      g_assert_cmpstr (error->message, ==, message);
    }
  g_assert_null (parse (STRICT, "@a{sv} {}", NULL));
  g_assert_null (parse (TUPLE, "()", NULL));
}

static void
test_sanitizes (void)
{
  g_autoptr (Sample) sample = parse (STRICT, "{'text': <''>, 'reason': <'a\\nbcdefgh'>}", NULL);

  g_assert_cmpstr (sample->reason, ==, "a bcde");
}

static void
test_replaces_invalid_utf8 (void)
{
  g_autoptr (Sample) sample = inf_record_new (TUPLE);

  inf_set_string (&sample->text, g_strdup ("a\xff"));
  inf_set_strv (&sample->words, g_strsplit ("\xc3", " ", -1));
  g_autoptr (Sample) copy = inf_record_copy (TUPLE, sample);
  g_assert_cmpstr (copy->text, ==, "a\ufffd");
  g_assert_cmpstr (copy->words[0], ==, "\ufffd");
}

static void
test_appended_field (void)
{
  InfRecordType older = *TUPLE;
  g_autoptr (Sample) sample = inf_record_new (TUPLE);

  older.n_fields--;
  sample->added = 1;
  g_autoptr (GBytes) new_bytes = inf_message_encode (TUPLE, sample);
  g_autoptr (GBytes) old_bytes = inf_message_encode (&older, sample);
  g_autoptr (Sample) from_new = inf_message_decode (&older, new_bytes, NULL);
  g_autoptr (Sample) from_old = inf_message_decode (TUPLE, old_bytes, NULL);
  g_assert_cmpuint (from_new->count, ==, 3);
  g_assert_cmpuint (from_old->added, ==, 7);
}

static void
assert_rejected (const InfRecordType *type, const void *data, gsize size_bytes, InfError code)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size_bytes);
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_message_decode (type, bytes, &error));
  g_assert_error (error, INF_ERROR, (int)code);
}

/* Returns whether a large message is accepted with an appended list of @n_members empty arrays. */
static gboolean
accepts_appended_list (guint n_members)
{
  const InfRecordType type = { "empty", .max_size_bytes = 1 << 20 };
  g_autoptr (GString) message = g_string_new_len ("empty\0(a(", 9);
  static const char offsets[8192];

  for (guint i = 0; i < n_members; i++)
    g_string_append (message, "ay");
  g_string_append_len (g_string_append_len (message, "))", 3), offsets, sizeof offsets);
  g_autoptr (GBytes) bytes = g_bytes_new (message->str, message->len);
  gpointer record = inf_message_decode (&type, bytes, NULL);
  inf_record_unref (record);
  return record != NULL;
}

/* GLib checks every member of every item, even of an item that takes no bytes. */
static void
test_appended_fields_are_limited (void)
{
  g_assert_true (accepts_appended_list (4));
  g_assert_false (accepts_appended_list (120));
}

static void
test_malformed_messages (void)
{
  static const char large[5000];
  const char *const signatures[] = { "(su", "(s*)", "(suv)", "(suaaaaaaaaay)", "s" };
  g_autoptr (Sample) sample = inf_record_new (TUPLE);
  g_autoptr (GBytes) bytes = inf_message_encode (TUPLE, sample);
  gsize size_bytes;
  const char *data = g_bytes_get_data (bytes, &size_bytes);

  for (gsize length = 0; length < size_bytes; length++)
    assert_rejected (TUPLE, data, length, INF_ERROR_INVALID);
  assert_rejected (&host_type, data, size_bytes, INF_ERROR_INVALID);
  assert_rejected (TUPLE, large, sizeof large, INF_ERROR_TOO_LARGE);
  for (guint i = 0; i < G_N_ELEMENTS (signatures); i++)
    {
      char message[40] = "host";

      strcpy (message + sizeof "host", signatures[i]);
      assert_rejected (&host_type, message, sizeof message, INF_ERROR_INVALID);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/record/round-trip", test_round_trip);
  g_test_add_func ("/record/defaults", test_defaults);
  g_test_add_func ("/record/errors-name-the-field", test_errors_name_the_field);
  g_test_add_func ("/record/sanitizes", test_sanitizes);
  g_test_add_func ("/record/invalid-utf8", test_replaces_invalid_utf8);
  g_test_add_func ("/record/appended-field", test_appended_field);
  g_test_add_func ("/record/appended-fields-limit", test_appended_fields_are_limited);
  g_test_add_func ("/record/malformed-messages", test_malformed_messages);
  return g_test_run ();
}
