#include "tests/system/fixture/grid-checks.h"
#include "tests/system/fixture/grid-views.h"

/* Suspends a node, as when a laptop's lid is closed. After resuming, it must not declare its
 * peers dead, and must rejoin quickly. `-m slow` suspends it for a minute. */

#define ALL "oak elm ash fir"
#define OTHERS "oak elm ash"
#define BACK_WITHIN_MS 10000
#define WATCH_MS 8000

/* The other nodes may declare fir dead meanwhile, but must keep seeing each other as alive. */
static void
suspend (Grid *grid, int duration_ms)
{
  grid_signal_node (grid, "fir", SIGSTOP);
  grid_watch_views (grid, OTHERS, OTHERS, "dead left unknown suspect", duration_ms);
  grid_signal_node (grid, "fir", SIGCONT);
  grid_watch_views (grid, "fir", OTHERS, "dead left unknown", WATCH_MS);
  grid_await_views (grid, ALL, ALL, "alive", BACK_WITHIN_MS - WATCH_MS);
}

static void
test_twenty_seconds (void)
{
  g_autoptr (Grid) grid = grid_start (4);

  suspend (grid, 20000);
}

static void
test_a_minute (void)
{
  g_autoptr (Grid) grid = grid_start (4);

  suspend (grid, 60000);
}

static void
add_tests (void)
{
  if (g_test_slow ())
    g_test_add_func ("/suspend/a-minute", test_a_minute);
  else
    g_test_add_func ("/suspend/twenty-seconds", test_twenty_seconds);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
