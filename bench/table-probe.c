#include "discovery/table/inf-dht.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Linked into infinityd to time DHT operations from inside the node. It reads lines such as
 *
 *   put 64 KEY KEY …        put, get or del, and the number in flight
 *
 * and prints the median and total time in seconds. */

#define VALUE_BYTES 100

InfDht *__real_inf_dht_new (InfLinks *links, InfGossip *gossip, InfMembership *membership,
                            const char *state_dir);
InfDht *__wrap_inf_dht_new (InfLinks *links, InfGossip *gossip, InfMembership *membership,
                            const char *state_dir);

static struct
{
  InfDht *table;
  char **args;
  guint n_keys, n_begun, n_done;
  gint64 began_us;
  gint64 *times_us; /* start time, later the duration */
} probe;

static void begin_operation (void);

static int
compare_times (const void *a, const void *b)
{
  return (int)(*(const gint64 *)a - *(const gint64 *)b);
}

static void
on_operation_done (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_auto (InfDhtEntry) entry = { 0 };
  g_autoptr (GError) error = NULL;
  gint64 *time_us = user_data, now_us = g_get_monotonic_time ();

  if (!inf_dht_finish (result, &entry, &error))
    g_error ("%s", error->message);
  g_assert_true (entry.item.value || !g_str_equal (probe.args[0], "get"));
  *time_us = now_us - *time_us;
  if (++probe.n_done < probe.n_keys)
    {
      begin_operation ();
      return;
    }
  qsort (probe.times_us, probe.n_keys, sizeof *probe.times_us, compare_times);
  g_print ("%" G_GINT64_FORMAT "e-6 %" G_GINT64_FORMAT "e-6\n", probe.times_us[probe.n_keys / 2],
           now_us - probe.began_us);
  g_free (probe.times_us);
  g_strfreev (probe.args);
}

static void
begin_operation (void)
{
  static const char zeros[VALUE_BYTES];
  g_autoptr (GBytes) value = g_bytes_new_static (zeros, sizeof zeros);
  const char *key = probe.args[2 + probe.n_begun];

  if (!key)
    return;
  gint64 *time_us = &probe.times_us[probe.n_begun++];
  *time_us = g_get_monotonic_time ();
  if (g_str_equal (probe.args[0], "put"))
    inf_dht_put_async (probe.table, key, value, 0, NULL, NULL, on_operation_done, time_us);
  else if (g_str_equal (probe.args[0], "get"))
    inf_dht_get_async (probe.table, key, FALSE, NULL, on_operation_done, time_us);
  else
    inf_dht_delete_async (probe.table, key, NULL, NULL, on_operation_done, time_us);
}

static gboolean
on_line (GIOChannel *input, GIOCondition condition, gpointer user_data)
{
  g_autofree char *line = NULL;

  if (g_io_channel_read_line (input, &line, NULL, NULL, NULL) != G_IO_STATUS_NORMAL)
    return G_SOURCE_REMOVE;
  probe.args = g_strsplit (g_strchomp (line), " ", -1);
  probe.n_keys = g_strv_length (probe.args) - 2;
  probe.n_begun = probe.n_done = 0;
  probe.times_us = g_new (gint64, probe.n_keys);
  probe.began_us = g_get_monotonic_time ();
  for (int i = atoi (probe.args[1]); i > 0; i--)
    begin_operation ();
  return G_SOURCE_CONTINUE;
}

InfDht *
__wrap_inf_dht_new (InfLinks *links, InfGossip *gossip, InfMembership *membership,
                    const char *state_dir)
{
  g_autoptr (GIOChannel) input = g_io_channel_unix_new (STDIN_FILENO);

  g_io_add_watch (input, G_IO_IN | G_IO_HUP, on_line, NULL);
  probe.table = __real_inf_dht_new (links, gossip, membership, state_dir);
  return probe.table;
}
