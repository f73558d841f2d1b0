#include "discovery/files/inf-object-stream.h"

#include <string.h>

static void
add_object (GByteArray *bytes, const char *text, guint64 hole_bytes)
{
  guint8 head[INF_OBJECT_STREAM_HEAD_BYTES], part[INF_OBJECT_STREAM_PART_BYTES];

  inf_object_stream_write_head (head, strlen (text) + hole_bytes, strlen (text));
  g_byte_array_append (bytes, head, sizeof head);
  if (*text)
    {
      inf_object_stream_write_part (part, strlen (text), FALSE);
      g_byte_array_append (bytes, part, sizeof part);
      g_byte_array_append (bytes, (const guint8 *)text, (guint)strlen (text));
    }
  if (hole_bytes == 0)
    return;
  inf_object_stream_write_part (part, hole_bytes, TRUE);
  g_byte_array_append (bytes, part, sizeof part);
}

/* Parses @bytes in pieces of @piece bytes and returns the events as text. */
static char *
read_in_pieces (const GByteArray *bytes, gsize piece)
{
  g_autoptr (GString) seen = g_string_new (NULL);
  InfObjectStream stream = { 0 };

  for (gsize i = 0; i < bytes->len; i += piece)
    {
      const guint8 *data = bytes->data + i;
      gsize n = MIN (piece, bytes->len - i);
      InfObjectStreamEvent event;

      while ((event = inf_object_stream_read (&stream, &data, &n)) != INF_OBJECT_STREAM_MORE)
        {
          if (event == INF_OBJECT_STREAM_BROKEN)
            return g_strdup ("broken");
          if (event == INF_OBJECT_STREAM_BEGIN)
            g_string_append_printf (seen, "[%d of %d ", (int)stream.data_bytes,
                                    (int)stream.size_bytes);
          if (event == INF_OBJECT_STREAM_DATA)
            g_string_append_len (seen, (const char *)stream.data, (gssize)stream.size_bytes);
          if (event == INF_OBJECT_STREAM_HOLE)
            g_string_append_printf (seen, "_%d", (int)stream.size_bytes);
          if (event == INF_OBJECT_STREAM_END)
            g_string_append_c (seen, ']');
          if (event == INF_OBJECT_STREAM_MISSING)
            g_string_append (seen, "[-]");
        }
      g_assert_cmpuint (n, ==, 0);
    }
  return g_string_free (g_steal_pointer (&seen), FALSE);
}

static void
test_parses_any_split (void)
{
  g_autoptr (GByteArray) bytes = g_byte_array_new ();
  guint8 missing[INF_OBJECT_STREAM_HEAD_BYTES];

  add_object (bytes, "apples", 0);
  add_object (bytes, "", 0);
  inf_object_stream_write_missing (missing);
  g_byte_array_append (bytes, missing, sizeof missing);
  add_object (bytes, "pears", 1000000);
  for (gsize piece = 1; piece <= bytes->len; piece++)
    {
      g_autofree char *seen = read_in_pieces (bytes, piece);
      g_assert_cmpstr (seen, ==, "[6 of 6 apples][0 of 0 ][-][5 of 1000005 pears_1000000]");
    }
}

static void
test_rejects_malformed_stream (void)
{
  static const guint64 heads[][3] = {
    { 10, 11, 1 },                       /* data size exceeds the size */
    { (guint64)1 << 63, 0, 1 },          /* size too large */
    { 10, 10, 11 },                      /* part extends past the end */
    { 10, 10, 0 },                       /* an empty part */
    { 10, 5, 6 },                        /* more data than announced */
    { 10, 10, ((guint64)1 << 63) | 10 }, /* less data than announced */
  };

  for (guint i = 0; i < G_N_ELEMENTS (heads); i++)
    {
      g_autoptr (GByteArray) bytes = g_byte_array_new ();
      for (guint n = 0; n < 3; n++)
        {
          guint64 number = GUINT64_TO_LE (heads[i][n]);
          g_byte_array_append (bytes, (const guint8 *)&number, sizeof number);
        }
      g_autofree char *seen = read_in_pieces (bytes, bytes->len);
      g_assert_cmpstr (seen, ==, "broken");
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/object-stream/parses-any-split", test_parses_any_split);
  g_test_add_func ("/object-stream/rejects-malformed-stream", test_rejects_malformed_stream);
  return g_test_run ();
}
