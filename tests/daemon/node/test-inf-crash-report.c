#include "daemon/node/inf-crash-report.h"

#include <glib.h>
#include <stdlib.h>

static void
test_prints_a_backtrace_and_dies (void)
{
  if (g_test_subprocess ())
    {
      inf_crash_report_enable ();
      abort ();
    }
  g_test_trap_subprocess (NULL, 0, G_TEST_SUBPROCESS_DEFAULT);
  g_test_trap_assert_failed ();
  g_test_trap_assert_stderr ("*infinityd has crashed*(abort+*test-inf-crash-report(*");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/crash-report/prints-a-backtrace-and-dies", test_prints_a_backtrace_and_dies);
  return g_test_run ();
}
