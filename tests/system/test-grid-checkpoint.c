#include "tests/system/fixture/grid-checks.h"

/* A job from oak is interrupted on elm, ash or fir, and its checkpoint files are retrieved. */

static Grid *grid;
static char *payload;

static void
test_sigwait_gets_a_grace_period (void)
{
  g_autofree char *job
      = grid_submit (grid, "oak", "--to", "/tmp/sigwait", payload, "sigwait", NULL);

  grid_await_waiting (grid, job, 1);
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_assert_prints (grid, "cat /tmp/sigwait/restart", "so far\n");
}

static void
test_stopping_the_submitter_gives_a_grace_period (void)
{
  const char *job = "stopped-1";
  g_autoptr (InfLabProcess) run = grid_spawn (grid, "oak", "run", "run", "--name", "stopped",
                                              "--to", "/tmp/stopped", payload, "save", NULL);

  grid_await_waiting (grid, job, 1);
  grid_assert_prints (grid, "(infinity daemon stop && infinity daemon start) >/dev/null 2>&1", "");
  g_assert_cmpint (grid_await_exit (run), ==, 125);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 125);
  grid_assert_prints (grid, "cat /tmp/stopped/restart", "so far\n");
  for (guint i = 2; i <= grid->n_members; i++)
    grid_await_peer_state (grid, "oak", grid_host (grid, i), "alive");
}

/* Each attempt replaces the previous checkpoint. The first one is an input, and the second attempt
 * also replaces a file with a directory. */
static void
test_removed_files_stay_removed (void)
{
  grid_write_script (grid, "rotate",
                     "case $INFINITY_HOST in\n"
                     "elm) mv state.0 state.1; touch state.d state.kept;;\n"
                     "ash) mv state.1 state.2; rm state.d; mkdir state.d; touch state.d/x;;\n"
                     "fir) echo state.* state.d/* >seen; mv state.2 state.3; exit;;\n"
                     "esac\n"
                     "echo $INFINITY_HOST up; exec sleep 1000");
  grid_assert_prints (grid,
                      "touch state.0; infinity submit -q -N 1 --host elm,ash,fir "
                      "--to out --checkpoint-files 'state.*' --retries 2 ./rotate",
                      "*");
  grid_poll_log (grid, "oak", "rotate-1", "elm up\n");
  grid_must (grid, "elm", "host", "pause", "--stop", NULL);
  grid_poll_log (grid, "oak", "rotate-1", "ash up\n");
  grid_must (grid, "ash", "host", "pause", "--stop", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", "rotate-1"), ==, 0);
  grid_assert_prints (grid, "cd out; cat seen; echo * state.d/*",
                      "state.2 state.d state.kept state.d/x\n"
                      "seen state.3 state.d state.kept state.d/x\n");
}

static void
add_tests (void)
{
  grid = grid_start (4);
  grid_set_hosting (grid, "oak", FALSE);
  payload = grid_payload ();
  g_test_add_func ("/checkpoint/sigwait", test_sigwait_gets_a_grace_period);
  g_test_add_func ("/checkpoint/submitter-stops", test_stopping_the_submitter_gives_a_grace_period);
  g_test_add_func ("/checkpoint/removed-files", test_removed_files_stay_removed);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
