#include "tests/system/fixture/grid-fixture.h"

/* Tests the crash detection of the fixture: a test whose node crashed must fail, although the
 * next command restarts the node. Each case runs in a subprocess, which is expected to fail. */

static void
run_and_restart (const char *script)
{
  g_autoptr (Grid) grid = grid_new (1);

  grid_must (grid, "oak", "daemon", "start", NULL);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", script, NULL), ==, 0);
  grid_must (grid, "oak", "daemon", "start", NULL);
}

#define KILL_NODE(signal)                                                                          \
  "pid=$(pidof infinityd) && kill -" signal " $pid && tail --pid=$pid -s 0.02 -f /dev/null"

static void
test_signal_fails_the_test (void)
{
  if (g_test_subprocess ())
    {
      run_and_restart (KILL_NODE ("USR1"));
      return;
    }
  g_test_trap_subprocess (NULL, 0, G_TEST_SUBPROCESS_DEFAULT);
  g_test_trap_assert_failed ();
  g_test_trap_assert_stderr ("*infinityd on oak died from signal*");
}

static void
test_sanitizer_report_fails_the_test (void)
{
  if (g_test_subprocess ())
    {
      run_and_restart ("echo 'a.c:1:2: runtime error: overflow' >>$INFINITY_HOME/daemon.log");
      return;
    }
  g_test_trap_subprocess (NULL, 0, G_TEST_SUBPROCESS_DEFAULT);
  g_test_trap_assert_failed ();
  g_test_trap_assert_stderr ("*daemon.log on oak:*a.c:1:2: runtime error: overflow*");
}

static void
test_sigkill_is_no_crash (void)
{
  run_and_restart (KILL_NODE ("KILL"));
}

static void
add_tests (void)
{
  g_test_add_func ("/crash/signal-fails-the-test", test_signal_fails_the_test);
  g_test_add_func ("/crash/sanitizer-report-fails-the-test", test_sanitizer_report_fails_the_test);
  g_test_add_func ("/crash/sigkill-is-no-crash", test_sigkill_is_no_crash);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
