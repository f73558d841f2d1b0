#include "common/inf-error.h"
#include "grid/runtime/mpi/inf-launch.h"
#include "grid/runtime/mpi/inf-step-protocol.h"

#include <string.h>
#include <unistd.h>

static const InfLaunchHost hosts[] = { { 2, 2 }, { 300, 1 } };
static const InfLaunchCommand two_commands[] = {
  { 1, "/w/a", (const char *const[]){ "my file", NULL } },
  { 2, "/w/b", NULL },
};

static InfLaunch
make_launch (const InfOpenMpi *mpi, const char *launcher)
{
  return (InfLaunch){ .hosts = hosts,
                      .n_hosts = 2,
                      .commands = two_commands,
                      .n_commands = 2,
                      .working_dir = "/w",
                      .launcher = launcher,
                      .mpi = mpi };
}

/* Compares the setup with @pattern, in which "|" ends each string. */
static void
assert_setup (const InfLaunch *launch, guint position, const char *pattern)
{
  g_autoptr (GError) error = NULL;
  int fd = inf_launch_open_setup (launch, position, &error);
  InfStepFrameHeader header;
  char text[8192] = "";

  g_assert_no_error (error);
  g_assert_cmpint (read (fd, &header, sizeof header), ==, sizeof header);
  gssize size_bytes = read (fd, text, sizeof text - 1);
  close (fd);
  g_assert_cmpint (size_bytes, ==, g_ntohl (header.size_bytes));
  for (gssize i = 0; i < size_bytes; i++)
    text[i] = text[i] ? text[i] : '|';
  if (!g_pattern_match_simple (pattern, text))
    g_assert_cmpstr (text, ==, pattern);
}

static void
test_first_host_runs_mpiexec (void)
{
  InfLaunch launch = make_launch (&inf_open_mpi_4, "/opt/mpi/bin/orterun");

  launch.software_env = (const char *[]){ "PATH=/venv/bin", NULL };
  launch.rank_env = (const char *[]){ "A=b c", NULL };
  assert_setup (&launch, 0,
                "10.77.0.2 slots=2\n10.77.1.44 slots=1\n|/w|PATH=/venv/bin|*"
                "|OMPI_MCA_orte_launch_agent=/opt/mpi/bin/orted||/opt/mpi/bin/orterun|mpiexec|"
                "--wdir|/w|-np|1|-x|A=b c|/w/a|my file|:|--wdir|/w|-np|2|-x|A=b c|/w/b|");
  assert_setup (&launch, 1, "*|/w|PATH=/venv/bin|*/orted||");
}

static void
test_debian_open_mpi_5_gets_one_context (void)
{
  InfLaunch launch = make_launch (&inf_open_mpi_5, "/usr/bin/mpirun.openmpi");

  assert_setup (&launch, 0,
                "*|-np|3|-x|LD_LIBRARY_PATH=|/infinity/tee|--select|1|=/w/a|=my file|2|=/w/b|");
  launch.launcher = "/conda/bin/mpirun";
  assert_setup (&launch, 0, "*|/w/a|my file|:|*|/w/b|");
}

static void
test_lone_process_needs_no_launcher (void)
{
  InfLaunch launch = make_launch (NULL, NULL);

  launch.n_commands = 1;
  assert_setup (&launch, 0, "*|OMPI_COMM_WORLD_RANK=0|*|--alone|/w/a|my file|");

  launch = make_launch (&inf_open_mpi_4, "mpiexec");
  launch.hosts++;
  launch.n_hosts = launch.n_commands = 1;
  assert_setup (&launch, 0, "*|OMPI_MCA_ess_singleton_isolated=1|*|--alone|*");
  launch.uses_mpi = TRUE;
  assert_setup (&launch, 0, "*|mpiexec|*");
}

static void
assert_refused (const InfLaunch *launch)
{
  g_autoptr (GError) error = NULL;

  g_assert_cmpint (inf_launch_open_setup (launch, 0, &error), ==, -1);
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
test_refuses_invalid_launches (void)
{
  InfLaunch launch = make_launch (NULL, NULL);

  assert_refused (&launch);
  launch = make_launch (&inf_open_mpi_4, "mpiexec");
  launch.n_hosts = 1;
  assert_refused (&launch);
  launch.n_commands = 1;
  launch.commands = &(InfLaunchCommand){ 1, "--app" };
  assert_refused (&launch);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/launch/first-host-runs-mpiexec", test_first_host_runs_mpiexec);
  g_test_add_func ("/launch/debian-open-mpi-5-gets-one-context",
                   test_debian_open_mpi_5_gets_one_context);
  g_test_add_func ("/launch/lone-process-needs-no-launcher", test_lone_process_needs_no_launcher);
  g_test_add_func ("/launch/refuses-invalid-launches", test_refuses_invalid_launches);
  return g_test_run ();
}
