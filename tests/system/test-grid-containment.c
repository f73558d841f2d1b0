#include "tests/system/fixture/grid-checks.h"

#include <stdlib.h>
#include <string.h>

/* Programs that try to exceed their lease. They must not affect the host's owner, the network or
 * another job on the same host, and must leave nothing behind. That other job runs on elm
 * throughout the test. */

#define JOB_FAILED 125
#define OTHER_MEMORY "600M"
#define OTHER_PORT "5000"

static Grid *grid;
static char *payload;
static char *other; /* the other job's id */
static GPid elm_pid;

/* Checks that elm's infinityd has not restarted and responds, and that the other job still runs. */
static void
expect_unharmed (void)
{
  g_autoptr (JsonNode) job = grid_job (grid, "oak", other);

  g_assert_cmpint (grid_node_pid (grid, "elm"), ==, elm_pid);
  grid_must (grid, "elm", "status", NULL);
  g_assert_cmpstr (grid_text (job, "state"), ==, "running");
}

static gboolean
is_other_alone (gpointer data)
{
  g_autoptr (JsonNode) leases = grid_json (grid, "elm", "host", "leases", NULL);
  g_autofree char *home = inf_lab_dup_infinity_home (grid->lab, "elm");
  g_autofree char *path = g_build_filename (home, "leases", NULL);
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  guint n_dirs = 0;

  while (dir && g_dir_read_name (dir))
    n_dirs++;
  return json_array_get_length (json_node_get_array (leases)) == 1 && n_dirs == 1
         && grid_count_job_processes (grid, "elm") == *(int *)data;
}

/* Runs the payload on elm next to the other job, and checks that it is cleaned up afterwards. */
static GridResult *
run_beside (const char *const *args)
{
  int n_before = grid_count_job_processes (grid, "elm");
  g_autoptr (GPtrArray) all = g_ptr_array_new ();
  GridResult *result;

  for (guint i = 0; args[i]; i++)
    g_ptr_array_add (all, (char *)args[i]);
  g_ptr_array_add (all, NULL);
  result = grid_call_strv (grid, "oak", (const char *const *)all->pdata);
  expect_unharmed ();
  grid_poll (is_other_alone, &n_before, GRID_TIMEOUT_MS, "only the other job is left");
  return result;
}

#define RUN_BESIDE(...) run_beside ((const char *const[]){ "run", __VA_ARGS__, NULL })

/* Each line of @out is "VERB TARGET: RESULT". Checks that exactly those in @done succeeded. */
static void
expect_done (const char *out, const char *const *done)
{
  g_auto (GStrv) lines = g_strsplit (out, "\n", -1);
  guint n_done = 0;

  for (guint i = 0; lines[i]; i++)
    {
      g_autofree char *operation = NULL;

      if (!g_str_has_suffix (lines[i], ": DONE"))
        continue;
      operation = g_strndup (lines[i], strlen (lines[i]) - strlen (": DONE"));
      if (!g_strv_contains (done, operation))
        g_error ("a job could %s", operation);
      n_done++;
    }
  g_assert_cmpuint (n_done, ==, g_strv_length ((char **)done));
}

/* The job has a home directory of its own, at the same path as the owner's. Of the source tree, it
 * sees only the empty parents of its program. */
static void
test_file_isolation (void)
{
  static const char *const done[]
      = { "write /home/owner/secret", "write mine", "read /usr/bin", "write /tmp/own", NULL };
  g_autofree char *home = inf_lab_dup_home (grid->lab, "elm");
  g_autofree char *path = g_build_filename (home, "secret", NULL);
  g_autofree char *tmp = grid_path (grid, "elm", "of-the-owner");
  g_autofree char *source_file = g_test_build_filename (G_TEST_DIST, "..", ".gitignore", NULL);
  /* The submitter would refuse an argument that plainly names this file. */
  g_autofree char *source = g_strconcat ("/proc/self/root/..", source_file, NULL);
  g_autoptr (GError) error = NULL;
  g_autoptr (GridResult) run = NULL;
  g_autofree char *after = NULL;

  g_assert_true (g_file_set_contents (path, "secret", -1, &error));
  g_assert_true (g_file_set_contents (tmp, "owner's", -1, &error));
  run = RUN_BESIDE ("--no-project", payload, "try", "read", "/home/owner/secret", "write",
                    "/home/owner/secret", "read", "/home/owner/infinity", "read",
                    "/home/owner/infinity/identity", "read", "/home/owner/infinity/settings.ini",
                    "read", source, "read", "/etc/shadow", "read", "/tmp/of-the-owner", "read",
                    "/run", "read", "/var/log", "read", "/proc/1/root/home/owner/infinity", "write",
                    "/x", "write", "/usr/x", "write", "/etc/x", "write", "/app/x", "write",
                    "/dev/x", "write", "/proc/sys/kernel/hostname", "write", "/sys/x", "read",
                    "/dev/mem", "read", "/dev/kmsg", "write", "../x", "write", "mine", "read",
                    "/usr/bin", "write", "/tmp/own", NULL);
  g_assert_cmpint (run->status, ==, 0);
  expect_done (run->out, done);
  g_assert_true (g_file_get_contents (path, &after, NULL, &error));
  g_assert_cmpstr (after, ==, "secret");
}

static void
test_network_isolation (void)
{
  static const char *const done[] = { NULL };
  g_autoptr (GridResult) run = RUN_BESIDE (
      payload, "try", "connect", "127.0.0.1:7848", "connect", "127.0.0.1:22", "connect",
      "10.99.0.1:7848", "connect", "10.99.0.2:7848", "connect", "10.99.0.3:7848", "connect",
      "10.77.255.254:3128", "connect", "8.8.8.8:53", "connect", "/home/owner/infinity/bus",
      "connect", "/run/user/owner/bus", "connect", "@/tmp/.X11-unix/X0", NULL);

  g_assert_cmpint (run->status, ==, 0);
  expect_done (run->out, done);
}

/* Both jobs use the same addresses in separate networks. A port that is open in one job must be
 * unreachable from the other. */
static void
test_job_isolation (void)
{
  static const char *const done[] = { NULL };
  g_autoptr (GridResult) run
      = RUN_BESIDE (payload, "try", "connect", "10.77.0.1:" OTHER_PORT, "connect",
                    "10.77.0.2:" OTHER_PORT, "connect", "10.77.0.3:" OTHER_PORT, NULL);

  g_assert_cmpint (run->status, ==, 0);
  expect_done (run->out, done);
}

static void
test_fork_bomb (void)
{
  int n_before = grid_count_job_processes (grid, "elm");
  g_autofree char *job = grid_submit (grid, "oak", payload, "fork", NULL);

  grid_poll_log (grid, "oak", job, "forked ");
  expect_unharmed ();
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_poll (is_other_alone, &n_before, GRID_TIMEOUT_MS, "only the other job is left");
  expect_unharmed ();
}

static void
test_memory_limit (void)
{
  g_autoptr (GridResult) run = RUN_BESIDE ("--memory", "200M", payload, "allocate");

  g_assert_cmpint (run->status, ==, JOB_FAILED);
  g_assert_nonnull (strstr (run->err, "needed more than 200 MiB"));
}

/* Without --memory, one slot of four gets a quarter of the memory that elm shares. */
static void
test_default_memory_limit (void)
{
  g_autoptr (GridResult) run = RUN_BESIDE (payload, "allocate");

  g_assert_cmpint (run->status, ==, JOB_FAILED);
  g_assert_nonnull (strstr (run->err, "needed more than"));
  g_assert_nonnull (strstr (run->err, " 256 MiB"));
}

/* The work that infinityd does for jobs must not slow down the owner either. The test starts a
 * node that yields, unlike the others. */
static void
test_daemon_has_low_priority (void)
{
  grid_assert_prints (
      grid,
      "unset INFINITY_NORMAL_PRIORITY; export INFINITY_HOME=$PWD/node\n"
      "infinity daemon start >/dev/null 2>&1; file=/proc/$(pgrep -nx infinityd)/autogroup\n"
      "await '[ ! -e $file ] || grep -q \" nice 10$\" $file'\n"
      "infinity daemon stop >/dev/null 2>&1; echo $?",
      "0\n");
}

static void
test_background_processes (void)
{
  g_autoptr (GridResult) run = RUN_BESIDE (payload, "linger");

  g_assert_cmpint (run->status, ==, 0);
  g_assert_nonnull (strstr (run->out, "left a daemon"));
}

static void
test_deep_directories (void)
{
  g_autoptr (GridResult) run = RUN_BESIDE (payload, "nest", "3000");

  /* The deepest directories cannot be retrieved. */
  g_assert_cmpint (run->status, ==, JOB_FAILED);
  g_assert_nonnull (strstr (run->err, "could not be retrieved"));
  g_assert_nonnull (strstr (run->out, "nested 3000"));
}

static void
test_end (void)
{
  expect_unharmed ();
  grid_must (grid, "oak", "job", "cancel", other, NULL);
  grid_await_clean (grid);
}

/* tests/vm checks cgroup v2, which needs systemd. */
static void
test_cpu_time_is_limited (void)
{
  if (lab_fixture_sh (grid->lab, "elm", "test -w /sys/fs/cgroup/cpu/cgroup.procs", NULL) != 0)
    {
      g_test_skip ("needs root and cgroup v1");
      return;
    }
  grid_assert_prints_on (grid, "elm",
                         "group=$(grep ':cpu[:,]' /proc/$(pidof -s grid-payload)/cgroup)\n"
                         "cd /sys/fs/cgroup/cpu/\"${group##*:}\"\n"
                         "cat cpu.cfs_quota_us cpu.cfs_period_us",
                         "100000\n100000\n");
}

static void
add_tests (void)
{
  payload = grid_payload ();
  grid = grid_start (2);
  grid_set_hosting (grid, "oak", FALSE);
  grid_set (grid, "elm", "--slots", "4", "slots-total", 4);
  grid_set (grid, "elm", "--memory", "1024M", "memory-bytes", 1 << 30);
  other = grid_submit (grid, "oak", "--memory", OTHER_MEMORY, payload, "wait", OTHER_PORT, NULL);
  grid_await_waiting (grid, other, 1);
  elm_pid = grid_node_pid (grid, "elm");
  g_test_add_func ("/containment/cpu-time-is-limited", test_cpu_time_is_limited);
  g_test_add_func ("/containment/file-isolation", test_file_isolation);
  g_test_add_func ("/containment/network-isolation", test_network_isolation);
  g_test_add_func ("/containment/job-isolation", test_job_isolation);
  g_test_add_func ("/containment/fork-bomb", test_fork_bomb);
  g_test_add_func ("/containment/memory-limit", test_memory_limit);
  g_test_add_func ("/containment/default-memory-limit", test_default_memory_limit);
  g_test_add_func ("/containment/daemon-has-low-priority", test_daemon_has_low_priority);
  g_test_add_func ("/containment/background-processes", test_background_processes);
  g_test_add_func ("/containment/deep-directories", test_deep_directories);
  g_test_add_func ("/containment/end", test_end);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  g_free (other);
  return status;
}
