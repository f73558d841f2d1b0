#include "tests/system/fixture/grid-views.h"

#include "tests/lab/tests/lab-fixture.h"

/* Network partitions, one-way links and address changes. */

#define DETECTED_WITHIN_MS 15000
#define HEALED_WITHIN_MS 10000
/* This is longer than failure detection takes in a grid of this size. */
#define WATCH_MS 12000

/* Without promote_secondaries, deleting the first address would also delete the second. */
#define MOVE                                                                                       \
  "echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries &&"                                    \
  "ip addr add 10.99.0.77/16 dev eth0 && ip addr del 10.99.0.2/16 dev eth0"

#define LEFT "oak elm ash"
#define RIGHT "fir yew bay"
#define ALL LEFT " " RIGHT

static void
set_split (Grid *grid, gboolean is_split)
{
  g_auto (GStrv) left = g_strsplit (LEFT, " ", -1);
  g_auto (GStrv) right = g_strsplit (RIGHT, " ", -1);
  g_autoptr (GError) error = NULL;
  const char *verb = is_split ? "block" : "unblock";

  for (guint i = 0; left[i]; i++)
    for (guint j = 0; right[j]; j++)
      {
        inf_lab_request_host (grid->lab, verb, left[i], right[j], 0, &error);
        g_assert_no_error (error);
        inf_lab_request_host (grid->lab, verb, right[j], left[i], 0, &error);
        g_assert_no_error (error);
      }
}

static void
set_slots (Grid *grid, const char *host, guint n_slots)
{
  g_autofree char *text = g_strdup_printf ("%u", n_slots);

  grid_must (grid, host, "host", "set", "--slots", text, NULL);
}

static void
test_partition_heals (void)
{
  g_autoptr (Grid) grid = grid_start (6);
  g_autofree char *program = grid_built ("tests/system/system-mpi");

  set_split (grid, TRUE);
  grid_await_views (grid, LEFT, RIGHT, "dead", DETECTED_WITHIN_MS);
  grid_await_views (grid, RIGHT, LEFT, "dead", DETECTED_WITHIN_MS);

  /* Each half still works as a grid: updates spread and jobs run. */
  g_assert_true (grid_all_see (grid, LEFT, LEFT, "alive"));
  g_assert_true (grid_all_see (grid, RIGHT, RIGHT, "alive"));
  set_slots (grid, "ash", 7);
  grid_await_number (grid, LEFT, "ash", "slots-total", 7);
  set_slots (grid, "bay", 9);
  grid_await_number (grid, RIGHT, "bay", "slots-total", 9);
  grid_must (grid, "oak", "run", "--quiet", "--nodes", "2", program, "exit", "0", NULL);
  grid_must (grid, "fir", "run", "--quiet", "--nodes", "2", program, "exit", "0", NULL);

  set_split (grid, FALSE);
  grid_await_views (grid, ALL, ALL, "alive", HEALED_WITHIN_MS);
  grid_await_number (grid, ALL, "ash", "slots-total", 7);
  grid_await_number (grid, ALL, "bay", "slots-total", 9);
  grid_watch_views (grid, ALL, ALL, "dead left unknown", WATCH_MS / 2);
}

/* Packets from elm to oak are dropped. Indirect probes must show oak that elm is alive. */
static void
test_one_way_link (void)
{
  g_autoptr (Grid) grid = grid_start (4);
  g_autoptr (GError) error = NULL;

  inf_lab_request_host (grid->lab, "block", "elm", "oak", 0, &error);
  g_assert_no_error (error);
  grid_watch_views (grid, "oak elm ash fir", "oak elm ash fir", "dead left unknown", WATCH_MS);
}

static gboolean
is_at_new_address (gpointer data)
{
  Grid *grid = data;

  for (guint i = 1; i <= inf_lab_get_n_hosts (grid->lab); i++)
    {
      const char *host = grid_host (grid, i);
      g_autoptr (JsonNode) peers = grid_json (grid, host, "peers", NULL);
      JsonObject *elm = grid_find (peers, "name", "elm");
      const char *state = json_object_get_string_member (elm, "state");

      if (g_str_equal (state, "dead") || g_str_equal (state, "left"))
        g_error ("after elm's address changed, %s sees it as %s", host, state);
      if (!g_str_has_prefix (json_object_get_string_member (elm, "address"), "10.99.0.77:"))
        return FALSE;
    }
  return TRUE;
}

/* A node gets a new address while it runs, as a laptop might. */
static void
test_an_address_changes (void)
{
  g_autoptr (Grid) grid = grid_start (4);

  g_assert_cmpint (lab_fixture_sh (grid->lab, "elm", MOVE, NULL), ==, 0);
  grid_poll (is_at_new_address, grid, GRID_TIMEOUT_MS, "all nodes have elm's new address");
  grid_await_views (grid, "oak elm ash fir", "oak elm ash fir", "alive", GRID_TIMEOUT_MS);
}

static void
add_tests (void)
{
  g_test_add_func ("/partition/partition-heals", test_partition_heals);
  g_test_add_func ("/partition/one-way-link", test_one_way_link);
  g_test_add_func ("/partition/an-address-changes", test_an_address_changes);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
