#include "discovery/files/inf-object-stream.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Checks that the announced sizes hold, and returns the number of events, which must not depend
 * on the chunk size. */
static guint
read_in_pieces (const guint8 *data, gsize size, gsize piece)
{
  InfObjectStream stream = { 0 };
  guint64 size_bytes = 0, data_bytes = 0;
  guint n_events = 0;

  for (gsize i = 0; i < size; i += piece)
    {
      const guint8 *next = data + i;
      gsize n = MIN (piece, size - i);
      InfObjectStreamEvent event;

      while ((event = inf_object_stream_read (&stream, &next, &n)) != INF_OBJECT_STREAM_MORE)
        {
          n_events += event != INF_OBJECT_STREAM_DATA;
          if (event == INF_OBJECT_STREAM_BROKEN)
            return n_events;
          if (event == INF_OBJECT_STREAM_BEGIN)
            {
              size_bytes = stream.size_bytes;
              data_bytes = stream.data_bytes;
            }
          if (event == INF_OBJECT_STREAM_DATA)
            {
              g_assert_true (stream.data >= data + i && stream.data + stream.size_bytes <= next);
              data_bytes -= stream.size_bytes;
            }
          if (event == INF_OBJECT_STREAM_DATA || event == INF_OBJECT_STREAM_HOLE)
            size_bytes -= stream.size_bytes;
          g_assert_cmpuint (size_bytes, <=, G_MAXINT64);
          g_assert_cmpuint (data_bytes, <=, size_bytes);
          if (event == INF_OBJECT_STREAM_END)
            g_assert_cmpuint (size_bytes, ==, 0);
        }
      g_assert_cmpuint (n, ==, 0);
    }
  return n_events;
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  guint whole = read_in_pieces (data, size, MAX (size, 1));

  g_assert_cmpuint (read_in_pieces (data, size, 1), ==, whole);
  g_assert_cmpuint (read_in_pieces (data, size, 7), ==, whole);
  return 0;
}
