#include "tests/system/fixture/grid-table.h"

#include <signal.h>
#include <string.h>

/* The distributed hash table under joins, departures, crashes, full disks and wrong clocks. */

#define FORCED_EPOCH 1000000
#define N_KEYS 8
#define MORE_WRITES 20
#define CLOCK_AHEAD_S 7200

/* A value written while elm was down is still readable when elm is one of two remaining
 * replicas. */
static void
test_a_host_dies_and_comes_back (void)
{
  g_autoptr (Grid) grid = grid_table_start ();

  grid_must (grid, "oak", "put", "user/a", "1", NULL);
  grid_signal_node (grid, "elm", SIGKILL);
  grid_await_node_gone (grid, "elm");
  grid_await_peer_state (grid, "oak", "elm", "dead");
  grid_must (grid, "oak", "put", "user/a", "2", NULL);
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_await_peer_state (grid, "oak", "elm", "alive");

  grid_signal_node (grid, "ash", SIGKILL);
  grid_await_node_gone (grid, "ash");
  grid_await_peer_state (grid, "elm", "ash", "dead");
  grid_assert_value (grid, "elm", "user/a", "2");
  grid_must (grid, "elm", "put", "user/a", "3", NULL);
  grid_assert_value (grid, "oak", "user/a", "3");
}

static void
test_a_minority_changes_nothing (void)
{
  g_autoptr (Grid) grid = grid_table_start ();

  grid_must (grid, "oak", "put", "user/a", "1", NULL);
  grid_signal_node (grid, "elm", SIGKILL);
  grid_signal_node (grid, "ash", SIGKILL);
  grid_await_peer_state (grid, "oak", "elm", "dead");
  grid_await_peer_state (grid, "oak", "ash", "dead");
  grid_refused (grid, 3, "1 of 3 replicas", "oak", "put", "user/a", "2", NULL);
  grid_refused (grid, 3, "1 of 3 replicas", "oak", "get", "user/a", NULL);
  /* The local replica can still be read. */
  g_autoptr (GridResult) local = grid_call (grid, "oak", "get", "--local", "user/a", NULL);
  g_assert_cmpstr (local->out, ==, "1");
  g_assert_nonnull (strstr (local->err, "out of date"));

  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_assert_value (grid, "oak", "user/a", "1");
  grid_must (grid, "oak", "put", "user/a", "2", NULL);
  grid_assert_value (grid, "elm", "user/a", "2");
}

static void
assert_keys (Grid *grid, const char *host, const char *lines)
{
  g_autoptr (GridResult) result = grid_call (grid, host, "dht", "list", "--quiet", "user/", NULL);

  g_assert_cmpstr (result->out, ==, lines);
}

static gboolean
have_all_rejoined (gpointer grid)
{
  for (guint i = 1; i <= 3; i++)
    {
      g_autoptr (JsonNode) stats = grid_json (grid, grid_host (grid, i), "dht", "stats", NULL);
      if (grid_number (stats, "epoch") <= FORCED_EPOCH)
        return FALSE;
    }
  return TRUE;
}

/* The abandoned replicas come back, and form a majority of the old epoch. */
static void
test_forced_recovery (void)
{
  g_autoptr (Grid) grid = grid_table_start ();

  grid_signal_node (grid, "ash", SIGKILL);
  grid_await_peer_state (grid, "oak", "ash", "dead");
  grid_must (grid, "oak", "put", "user/a", "1", NULL);
  grid_must (grid, "oak", "put", "user/b", "1", NULL);
  assert_keys (grid, "elm", "user/a\nuser/b\n");
  grid_refused (grid, 1, "only the grid's founder", "elm", "dht", "recover", "--force", NULL);
  grid_refused (grid, 1, "does not need recovery", "oak", "dht", "recover", "--force", NULL);

  grid_signal_node (grid, "elm", SIGKILL);
  grid_await_peer_state (grid, "oak", "elm", "dead");
  grid_refused (grid, 1, "256 may lose recent changes and 0 may lose all", "oak", "dht", "recover",
                NULL);
  grid_refused (grid, 3, "1 of 3 replicas", "oak", "dht", "list", NULL);
  grid_must (grid, "oak", "dht", "recover", "--force", NULL);
  grid_assert_value (grid, "oak", "user/a", "1");
  grid_must (grid, "oak", "put", "user/a", "2", NULL);
  grid_must (grid, "oak", "del", "user/b", NULL);

  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_must (grid, "ash", "daemon", "start", NULL);
  grid_poll (have_all_rejoined, grid, GRID_TIMEOUT_MS, "the hash table has three replicas again");
  grid_table_await (grid, "elm", 3);
  grid_assert_value (grid, "elm", "user/a", "2");
  assert_keys (grid, "ash", "user/a\n");
}

/* Starts a loop that writes increasing values to the table. Each acknowledged value is appended
 * to /tmp/written. */
static InfLabProcess *
start_writing (Grid *grid, const char *host)
{
  g_autofree char *infinity = grid_built ("cli/infinity");
  g_autofree char *script = g_strdup_printf ("i=0\n"
                                             "while [ ! -e /tmp/enough ]; do\n"
                                             "  i=$((i + 1))\n"
                                             "  echo $i > /tmp/tried\n"
                                             "  if %s put user/$((i %% %d)) $i 2>> /tmp/refused\n"
                                             "  then echo $i >> /tmp/written; fi\n"
                                             "done\n",
                                             infinity, N_KEYS);
  const char *argv[] = { "sh", "-c", script, NULL };
  const InfLabCommand command = { .argv = argv, .in_fd = -1, .out_fd = 1, .err_fd = 2 };
  g_autoptr (GError) error = NULL;
  InfLabProcess *process = inf_lab_exec (grid->lab, host, &command, &error);

  g_assert_no_error (error);
  return process;
}

/* Returns the last acknowledged value for key number @key (any key if negative), or 0 if there
 * is none. */
static guint64
last_written (Grid *grid, const char *host, int key)
{
  g_autofree char *text = grid_read (grid, host, "written");
  g_auto (GStrv) lines = g_strsplit (text ? text : "", "\n", -1);
  guint64 last = 0;

  for (guint i = 0; lines[i]; i++)
    {
      guint64 value = g_ascii_strtoull (lines[i], NULL, 10);
      if (value && (key < 0 || value % N_KEYS == (guint64)key))
        last = value;
    }
  return last;
}

typedef struct
{
  Grid *grid;
  const char *host;
  guint64 after;
} Progress;

static gboolean
has_written_more (gpointer data)
{
  const Progress *progress = data;

  return last_written (progress->grid, progress->host, -1) > progress->after;
}

static void
await_writes (Grid *grid, const char *host)
{
  Progress progress = { grid, host, last_written (grid, host, -1) + MORE_WRITES };

  grid_poll (has_written_more, &progress, GRID_TIMEOUT_MS, "more writes succeed");
}

/* Checks that each key has its last acknowledged value or a later one. */
static void
check_written (Grid *grid, const char *writer, const char *reader)
{
  g_autofree char *tried = grid_read (grid, writer, "tried");

  for (int i = 0; i < N_KEYS; i++)
    {
      g_autofree char *key = g_strdup_printf ("user/%d", i);
      g_autoptr (GridResult) result = grid_call (grid, reader, "get", key, NULL);
      guint64 value = g_ascii_strtoull (result->out, NULL, 10);
      g_assert_cmpuint (value, >=, last_written (grid, writer, i));
      g_assert_cmpuint (value, <=, g_ascii_strtoull (tried, NULL, 10));
      g_assert_cmpuint (value % N_KEYS, ==, i);
    }
}

static void
test_membership_changes_under_load (void)
{
  g_autoptr (Grid) grid = grid_new (3);

  grid_create (grid, NULL);
  g_autoptr (InfLabProcess) writer = start_writing (grid, "oak");
  await_writes (grid, "oak");
  grid_join (grid, "elm");
  grid_join (grid, "ash");
  for (guint i = 1; i <= 3; i++)
    grid_table_await (grid, grid_host (grid, i), 3);
  await_writes (grid, "oak");
  grid_must (grid, "elm", "disconnect", NULL);
  await_writes (grid, "oak");
  grid_must (grid, "elm", "connect", NULL);
  grid_await_peer_state (grid, "oak", "elm", "alive");
  await_writes (grid, "oak");

  grid_write (grid, "oak", "enough", "");
  g_assert_cmpint (grid_await_exit (writer), ==, 0);
  check_written (grid, "oak", "ash");
  check_written (grid, "oak", "elm");
}

static void
must_sh (Grid *grid, const char *host, const char *script)
{
  g_autofree char *out = NULL;

  if (lab_fixture_sh (grid->lab, host, script, &out) != 0)
    g_error ("%s: %s: %s", host, script, out);
}

static gboolean
is_listening (gpointer data)
{
  const Progress *node = data;

  return lab_fixture_sh (node->grid->lab, node->host, "test -S $INFINITY_HOME/bus", NULL) == 0;
}

/* The table must rebalance after the first failure, or the second would cost many keys their
 * majority. */
static void
test_dead_replicas_are_replaced (void)
{
  g_autoptr (Grid) grid = grid_new (4);
  g_autofree char *node = grid_built ("tests/system/infinityd");
  g_autofree char *start = g_strdup_printf ("setsid %s >/tmp/node.log 2>&1 </dev/null &", node);

  for (guint i = 1; i <= 4; i++)
    {
      Progress target = { grid, grid_host (grid, i), 0 };
      must_sh (grid, target.host, start);
      grid_poll (is_listening, &target, GRID_TIMEOUT_MS, "the node runs");
    }
  grid_create (grid, NULL);
  g_autoptr (InfLabProcess) writer = start_writing (grid, "oak");
  for (guint i = 2; i <= 4; i++)
    grid_join (grid, grid_host (grid, i));
  for (guint i = 1; i <= 4; i++)
    grid_table_await (grid, grid_host (grid, i), 4);
  await_writes (grid, "oak");

  grid_signal_node (grid, "fir", SIGKILL);
  for (guint i = 1; i <= 3; i++)
    grid_table_await (grid, grid_host (grid, i), 3);
  await_writes (grid, "oak");
  grid_write (grid, "oak", "enough", "");
  g_assert_cmpint (grid_await_exit (writer), ==, 0);

  grid_signal_node (grid, "ash", SIGKILL);
  grid_await_peer_state (grid, "elm", "ash", "dead");
  check_written (grid, "oak", "elm");
}

static void
test_one_disk_is_full (void)
{
  g_autoptr (Grid) grid = grid_table_start ();

  grid_must (grid, "elm", "daemon", "stop", NULL);
  must_sh (grid, "elm",
           "set -e\n"
           "mv $INFINITY_HOME $INFINITY_HOME.old && mkdir -m 700 $INFINITY_HOME\n"
           "mount -t tmpfs -o size=8m,mode=700 none $INFINITY_HOME\n"
           "cp -a $INFINITY_HOME.old/. $INFINITY_HOME\n");
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_table_await (grid, "elm", 3);
  must_sh (grid, "elm", "dd if=/dev/zero of=$INFINITY_HOME/fill bs=4k; df $INFINITY_HOME");

  g_autoptr (InfLabProcess) writer = start_writing (grid, "oak");
  await_writes (grid, "oak");
  await_writes (grid, "oak");
  grid_write (grid, "oak", "enough", "");
  g_assert_cmpint (grid_await_exit (writer), ==, 0);
  check_written (grid, "oak", "ash");
  check_written (grid, "oak", "oak");
}

/* In a grid of two nodes, the founder holds the only replica. */
static void
test_replica_forges_value (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_must (grid, "elm", "put", "user/a", "the truth", NULL);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  must_sh (grid, "oak", "LC_ALL=C sed -i 's/the truth/a big lie/g' $INFINITY_HOME/table-*.db");
  grid_must (grid, "oak", "daemon", "start", NULL);
  grid_await_peer_state (grid, "elm", "oak", "alive");
  grid_refused (grid, 1, "invalid signature", "elm", "get", "user/a", NULL);
}

/* ash's clock is two hours ahead. */
static void
test_clocks_differ (void)
{
  g_autoptr (Grid) grid = grid_table_start ();
  g_autofree char *clock = grid_built ("tests/system/grid-clock.so");
  g_autofree char *infinity = grid_built ("cli/infinity");
  g_autofree char *script = g_strdup_printf (
      "ASAN_OPTIONS=verify_asan_link_order=0 LD_PRELOAD=%s GRID_CLOCK_AHEAD_S=%d %s daemon start",
      clock, CLOCK_AHEAD_S, infinity);

  grid_must (grid, "ash", "daemon", "stop", NULL);
  must_sh (grid, "ash", script);
  grid_await_peer_state (grid, "oak", "ash", "alive");
  grid_must (grid, "ash", "put", "--ttl", "1h", "user/ahead", "1", NULL);
  grid_must (grid, "oak", "put", "--ttl", "1h", "user/behind", "1", NULL);
  for (guint i = 1; i <= 3; i++)
    {
      grid_assert_value (grid, grid_host (grid, i), "user/ahead", "1");
      grid_assert_value (grid, grid_host (grid, i), "user/behind", "1");
    }
  /* The later write wins, regardless of the clocks. */
  grid_must (grid, "oak", "put", "user/ahead", "2", NULL);
  grid_assert_value (grid, "ash", "user/ahead", "2");

  g_autoptr (JsonNode) ahead = grid_json (grid, "ash", "put", "user/when", "1", NULL);
  g_autoptr (JsonNode) entry = grid_json (grid, "oak", "get", "user/when", NULL);
  gint64 written_us = json_object_get_int_member (json_node_get_object (entry), "written-unix");
  g_assert_cmpint (written_us, >,
                   g_get_real_time () + (CLOCK_AHEAD_S - 60) * (gint64)G_USEC_PER_SEC);
}

static void
add_tests (void)
{
  g_test_add_func ("/system/table/comes-back", test_a_host_dies_and_comes_back);
  g_test_add_func ("/system/table/minority", test_a_minority_changes_nothing);
  g_test_add_func ("/system/table/forced-recovery", test_forced_recovery);
  g_test_add_func ("/system/table/replica-forges-value", test_replica_forges_value);
  g_test_add_func ("/system/table/membership-changes-under-load",
                   test_membership_changes_under_load);
  g_test_add_func ("/system/table/dead-replicas-are-replaced", test_dead_replicas_are_replaced);
  g_test_add_func ("/system/table/full-disk", test_one_disk_is_full);
  g_test_add_func ("/system/table/clocks", test_clocks_differ);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
