#include "common/inf-error.h"
#include "grid/mpi/inf-launch.h"

#include <string.h>

static const InfLaunchHost hosts[] = { { 2, 2 }, { 300, 1 } };

static void
test_argv (void)
{
  const char *args[] = { "--input", "my numbers.txt", NULL };
  const char *env[] = { "SEED=a b'c\"d", NULL };
  InfLaunch launch
      = { .hosts = hosts, .n_hosts = 2, .program = "/job/program", .args = args, .env = env };
  g_autoptr (GError) error = NULL;
  g_auto (GStrv) argv = inf_launch_argv (&launch, &error);

  g_assert_no_error (error);
  g_autofree char *joined = g_strjoinv ("|", argv);
  g_assert_cmpstr (
      joined, ==,
      "mpiexec|--leave-session-attached|--bind-to|none|--host|10.77.0.2:2,10.77.1.44:1|"
      "-np|3|--wdir|/job|-x|SEED=a b'c\"d|/job/program|--input|my numbers.txt");
}

static void
assert_refused (InfLaunch *launch)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_launch_argv (launch, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
test_refuses_what_can_not_run (void)
{
  const InfLaunchHost launcher[] = { { 1, 1 } };
  const InfLaunchHost no_slots[] = { { 2, 0 } };
  InfLaunch launch = { .hosts = hosts, .n_hosts = 2, .program = "taskadd" };
  InfLaunch bad = launch;

  bad.n_hosts = 0;
  assert_refused (&bad);
  bad = launch;
  bad.n_ranks = 4;
  assert_refused (&bad);
  bad = launch;
  bad.program = "--app";
  assert_refused (&bad);
  bad.program = "../escape";
  assert_refused (&bad);
  bad.program = NULL;
  assert_refused (&bad);
  bad = (InfLaunch){ .hosts = launcher, .n_hosts = 1, .program = "x" };
  assert_refused (&bad);
  bad = (InfLaunch){ .hosts = no_slots, .n_hosts = 1, .program = "x" };
  assert_refused (&bad);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/launch/argv", test_argv);
  g_test_add_func ("/launch/refuses-what-can-not-run", test_refuses_what_can_not_run);
  return g_test_run ();
}
