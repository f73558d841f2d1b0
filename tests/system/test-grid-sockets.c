#include "tests/system/fixture/grid-fixture.h"

#include <string.h>

/* Programs that communicate through plain sockets instead of MPI. */

#define N_HOSTS 3

static void
test_every_port_of_every_host (void)
{
  g_autoptr (Grid) grid = grid_start (N_HOSTS);
  g_autofree char *program = g_test_build_filename (G_TEST_DIST, "system", "grid-sockets.py", NULL);
  g_autoptr (GridResult) run = grid_call (grid, "oak", "run", "--nodes", "3", program, NULL);

  g_test_message ("%s%s", run->out, run->err);
  g_assert_cmpint (run->status, ==, 0);
  for (guint rank = 0; rank < N_HOSTS; rank++)
    {
      g_autofree char *line = g_strdup_printf ("rank %u passed\n", rank);

      g_assert_nonnull (strstr (run->out, line));
    }
  grid_await_no_job_processes (grid);
}

static void
add_tests (void)
{
  g_test_add_func ("/sockets/every-port-of-every-host", test_every_port_of_every_host);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
