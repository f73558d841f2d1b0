#include "tests/system/fixture/grid-checks.h"
#include "tests/system/fixture/grid-fixture.h"

/* Peer discovery: joins and failures are detected quickly, and no live node is declared dead. */

#define N_HOSTS 5
#define KNOWN_WITHIN_MS 5000
#define DEAD_WITHIN_MS 10000

typedef struct
{
  Grid *grid;
  const char *peer;
  const char *state;
} Expected;

static gboolean
has_expected_state (JsonNode *peers, const char *observer, const char *name,
                    const Expected *expected)
{
  JsonObject *peer = grid_find (peers, "name", name);
  const char *wanted = "alive";

  if (g_str_equal (name, observer))
    wanted = "self";
  else if (g_strcmp0 (name, expected->peer) == 0)
    wanted = expected->state;
  return peer && g_str_equal (json_object_get_string_member (peer, "state"), wanted);
}

/* Returns TRUE if all other nodes see the peer in the expected state, and each other as alive. */
static gboolean
all_agree (gpointer data)
{
  Expected *expected = data;

  for (guint i = 1; i <= N_HOSTS; i++)
    {
      const char *host = grid_host (expected->grid, i);
      g_autoptr (JsonNode) peers = NULL;

      if (g_strcmp0 (host, expected->peer) == 0)
        continue;
      peers = grid_json (expected->grid, host, "peers", NULL);
      for (guint j = 1; j <= N_HOSTS; j++)
        if (!has_expected_state (peers, host, grid_host (expected->grid, j), expected))
          return FALSE;
    }
  return TRUE;
}

static Grid *
start_five (void)
{
  Grid *grid = grid_new (N_HOSTS);
  Expected all_alive = { .grid = grid };

  grid_create (grid, NULL);
  for (guint i = 2; i <= N_HOSTS; i++)
    grid_join (grid, grid_host (grid, i));
  grid_poll (all_agree, &all_alive, KNOWN_WITHIN_MS, "all five nodes see each other");
  return grid;
}

static void
test_five_nodes_converge (void)
{
  g_autoptr (Grid) grid = start_five ();
}

static void
test_a_killed_host_is_dead (void)
{
  g_autoptr (Grid) grid = start_five ();
  g_autoptr (GError) error = NULL;
  Expected expected = { grid, "fir", "dead" };

  g_assert_true (inf_lab_request_host (grid->lab, "kill", "fir", NULL, 0, &error));
  grid_poll (all_agree, &expected, DEAD_WITHIN_MS, "all nodes see only fir as dead");
}

static void
test_disconnected_host_rejoins (void)
{
  g_autoptr (Grid) grid = start_five ();
  g_autoptr (GError) error = NULL;
  Expected expected = { grid, "yew", "dead" };
  Expected all_alive = { .grid = grid };

  g_assert_true (inf_lab_request_host (grid->lab, "cut", "yew", NULL, 0, &error));
  grid_poll (all_agree, &expected, DEAD_WITHIN_MS, "all nodes see only yew as dead");
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "yew", NULL, 0, &error));
  grid_poll (all_agree, &all_alive, GRID_TIMEOUT_MS, "yew has rejoined");
}

static void
test_a_node_that_quits_has_left (void)
{
  g_autoptr (Grid) grid = start_five ();
  Expected expected = { grid, "ash", "left" };

  grid_must (grid, "ash", "daemon", "stop", NULL);
  grid_poll (all_agree, &expected, DEAD_WITHIN_MS, "all nodes see that only ash has left");
}

/* Restarts the node on a private bus, and sends logind's signal there. */
static const char announce_suspend[]
    = "export DBUS_SYSTEM_BUS_ADDRESS=$(dbus-daemon --session --fork --print-address)\n"
      "infinity daemon stop; infinity daemon start\n"
      "await 'infinity peers | grep -c alive | grep -x 4'\n"
      "/usr/bin/python3 -c \"\n"
      "from gi.repository import Gio, GLib\n"
      "bus = Gio.bus_get_sync(Gio.BusType.SYSTEM)\n"
      "bus.call_sync('org.freedesktop.DBus', '/', 'org.freedesktop.DBus', 'RequestName',\n"
      "              GLib.Variant('(su)', ('org.freedesktop.login1', 0)), None, 0, -1)\n"
      "bus.emit_signal(None, '/org/freedesktop/login1', 'org.freedesktop.login1.Manager',\n"
      "                'PrepareForSleep', GLib.Variant('(b)', (True,)))\n"
      "bus.flush_sync()\n"
      "print('suspending')\"";

/* Once fir is declared dead, yew would have been too, had it not announced its absence. */
static void
test_a_node_that_is_away_is_not_dead (void)
{
  g_autoptr (Grid) grid = start_five ();
  g_autoptr (GError) error = NULL;

  grid_assert_prints_on (grid, "yew", announce_suspend, "*suspending\n");
  grid_await_peer_state (grid, "oak", "yew", "away");
  grid_await_peer_state (grid, "elm", "yew", "away");
  g_assert_true (inf_lab_request_host (grid->lab, "kill", "yew", NULL, 0, &error));
  g_assert_true (inf_lab_request_host (grid->lab, "kill", "fir", NULL, 0, &error));
  grid_await_peer_state (grid, "oak", "fir", "dead");
  grid_await_peer_state (grid, "elm", "fir", "dead");
  g_autofree char *at_oak = grid_peer_state (grid, "oak", "yew");
  g_autofree char *at_elm = grid_peer_state (grid, "elm", "yew");
  g_assert_cmpstr (at_oak, ==, "away");
  g_assert_cmpstr (at_elm, ==, "away");
}

/* Waits for the process to exit, because until then its socket still accepts connections. */
static const char crash[]
    = "pid=$(pidof infinityd) && kill -9 $pid && tail --pid=$pid -s 0.05 -f /dev/null";

/* A node that crashes repeatedly keeps its identity and is seen as alive after each restart. */
static void
test_repeated_crashes (void)
{
  g_autoptr (Grid) grid = start_five ();

  for (guint i = 0; i < 3; i++)
    {
      g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", crash, NULL), ==, 0);
      grid_must (grid, "ash", "peers", NULL);
      grid_await_peer_state (grid, "ash", "oak", "alive");
      grid_await_peer_state (grid, "oak", "ash", "alive");
      grid_await_peer_state (grid, "yew", "ash", "alive");
    }
}

static void
add_tests (void)
{
  g_test_add_func ("/system/discovery/five-nodes-converge", test_five_nodes_converge);
  g_test_add_func ("/system/discovery/a-killed-host-is-dead", test_a_killed_host_is_dead);
  g_test_add_func ("/system/discovery/disconnected-host-rejoins", test_disconnected_host_rejoins);
  g_test_add_func ("/system/discovery/a-node-that-is-away-is-not-dead",
                   test_a_node_that_is_away_is_not_dead);
  g_test_add_func ("/system/discovery/repeated-crashes", test_repeated_crashes);
  g_test_add_func ("/system/discovery/a-node-that-quits-has-left", test_a_node_that_quits_has_left);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
