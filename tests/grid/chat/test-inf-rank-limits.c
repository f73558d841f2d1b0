#include "grid/chat/rank/inf-rank-limits.h"

#include <glib.h>
#include <sys/wait.h>
#include <unistd.h>

/* Returns: the wait status of a process that runs @attack under the limits */
static int
run_limited (int (*attack) (void))
{
  pid_t pid = fork ();
  int status;

  if (pid == 0)
    _exit (inf_rank_limits_apply (1) ? attack () : 2);
  g_assert_cmpint (waitpid (pid, &status, 0), ==, pid);
  return status;
}

static int
start_programs (void)
{
  execl ("/bin/false", "false", NULL);
  return fork () >= 0;
}

static void
test_no_programs_or_processes (void)
{
  g_assert_cmpint (run_limited (start_programs), ==, 0);
}

static gpointer
spin (gpointer unused)
{
  while (clock () < 5 * CLOCKS_PER_SEC)
    ;
  return NULL;
}

static int
compute_in_thread (void)
{
  signal (SIGXCPU, SIG_IGN);
  g_thread_join (g_thread_new ("spin", spin, NULL));
  return 0;
}

static void
test_computing_is_fatal (void)
{
  g_assert_cmpint (run_limited (compute_in_thread), ==, SIGKILL);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/rank-limits/no-programs-or-processes", test_no_programs_or_processes);
  g_test_add_func ("/rank-limits/computing-is-fatal", test_computing_is_fatal);
  return g_test_run ();
}
