#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* A node's clock steps, its disk fills up, and its state files are damaged. */

#define HOUR_S 3600

static Grid *grid;
static char *payload;

static void G_GNUC_PRINTF (2, 3) must_sh (const char *host, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  g_autofree char *script = g_strdup_vprintf (format, arguments);
  va_end (arguments);
  g_assert_cmpint (lab_fixture_sh (grid->lab, host, script, NULL), ==, 0);
}

/* The job outlasts a payment interval, so the host checks its lease after the step. */
static void
run_job_during_step (int host_step_s, int submitter_step_s)
{
  g_autofree char *job = grid_submit (grid, "oak", "--host", "elm", "--time-limit", "5m", payload,
                                      "sleep", "3", NULL);

  grid_await_waiting (grid, job, 1);
  grid_shift_clocks (grid, "elm", GRID_CLOCK_WALL, host_step_s);
  grid_shift_clocks (grid, "oak", GRID_CLOCK_WALL, submitter_step_s);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);

  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  gint64 ran_us = grid_number (shown, "finished-unix") - grid_number (shown, "started-unix");
  g_assert_cmpint (ran_us, >, 0);
  g_assert_cmpint (ran_us, <, G_TIME_SPAN_HOUR);
}

static void
test_clock_steps (void)
{
  grid_restart_with_clocks (grid, "elm");
  grid_restart_with_clocks (grid, "oak");
  grid_await_agreement (grid);
  run_job_during_step (2 * HOUR_S, 4 * HOUR_S);
  run_job_during_step (-2 * HOUR_S, -4 * HOUR_S);
  grid_await_clean (grid);
}

static void
assert_warning (const char *host, const char *name)
{
  g_autoptr (GridResult) status = grid_call (grid, host, "status", NULL);
  g_autofree char *moved = g_strconcat ("/infinity/", name, NULL);

  g_assert_cmpint (status->status, ==, 0);
  if (!strstr (status->err, "damaged file") || !strstr (status->err, moved))
    g_error ("no warning about %s: %s", name, status->err);
}

/* The lost job's credits are refunded, and the next job doesn't collide with an earlier result. */
static void
test_damaged_job_store (void)
{
  grid_must (grid, "oak", "run", "--name", "sum", "taskadd", "--generate", "5", NULL);
  g_autofree char *job = grid_submit (grid, "oak", "--host", "elm", payload, "wait", NULL);

  grid_await_waiting (grid, job, 1);
  g_assert_cmpint (grid_credits (grid, "oak", "escrowed"), >, 0);
  grid_signal_node (grid, "oak", SIGKILL);
  grid_await_node_gone (grid, "oak");
  must_sh ("oak", "cd $INFINITY_HOME && echo garbage | tee jobs.db >jobs.db-wal");
  grid_must (grid, "oak", "daemon", "start", NULL);
  assert_warning ("oak", "jobs.db.damaged-");
  grid_await_clean (grid);
  g_assert_cmpint (grid_credits (grid, "oak", "escrowed"), ==, 0);
  grid_must (grid, "oak", "run", "--name", "sum", "taskadd", "--generate", "5", NULL);
  grid_must (grid, "oak", "results", "--verify", "sum-2", NULL);
  must_sh ("oak", "rm $INFINITY_HOME/*.damaged-*");
}

static void
test_retry_after_a_full_disk (void)
{
  grid_shrink_disk (grid, "elm");
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_await_agreement (grid);
  grid_assert_prints_on (
      grid, "elm",
      "job '#SBATCH -n 1\n"
      "until [ $SLURM_RESTART_COUNT ]; do seq 2000; sleep 0.1; done; echo finished'\n"
      "infinity submit -q --name full --host oak ./job >/dev/null",
      "");
  grid_poll_log (grid, "elm", "full-1", "2000");
  /* The node's own log needs room for the warning that this test waits for. */
  must_sh ("elm",
           "cd $INFINITY_HOME && fallocate -n -o $(stat -c %%s daemon.log) -l 1M daemon.log");
  grid_set_disk_full (grid, "elm", TRUE);
  grid_assert_prints_on (
      grid, "elm", "await 'grep -q \"cannot write a job log\" $INFINITY_HOME/daemon.log'", "");
  grid_set_disk_full (grid, "elm", FALSE);
  grid_signal_node (grid, "oak", SIGKILL);
  grid_await_node_gone (grid, "oak");
  grid_must (grid, "oak", "daemon", "start", NULL);
  g_assert_cmpint (grid_wait (grid, "elm", "full-1"), ==, 0);
  grid_poll_log (grid, "elm", "full-1", "finished");
}

static void
test_restarted_on_a_full_disk (void)
{
  grid_shrink_disk (grid, "oak");
  for (guint i = 0; i < 10; i++)
    g_free (grid_submit (grid, "oak", "--nodes", "9", "taskadd", "--generate", "5", NULL));
  grid_set_disk_full (grid, "oak", TRUE);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  /* Closing the databases may have freed some space. */
  grid_set_disk_full (grid, "oak", TRUE);
  grid_must (grid, "oak", "daemon", "start", NULL);

  g_autoptr (JsonNode) status = grid_json (grid, "oak", "status", NULL);
  g_assert_cmpint (grid_number (status, "jobs-active"), ==, 10);

  /* A new node cannot start on a full disk, and cannot write its log either. It gets its own disk,
   * because the running node can free space at any time. */
  must_sh ("oak", "mkdir /tmp/full && mount -t tmpfs -o size=1m,mode=700 none /tmp/full && "
                  "! head -c 2M /dev/zero >/tmp/full/fill");
  must_sh ("oak",
           "INFINITY_HOME=/tmp/full/new infinity daemon start 2>&1 | grep -q 'disk.*is full'");
  grid_set_disk_full (grid, "oak", FALSE);
  grid_await_agreement (grid);
}

static void
damage (const char *host, const char *pattern)
{
  must_sh (host, "cd $INFINITY_HOME; umask 077; for f in %s; do printf '\\377\\0\\1' >$f; done",
           pattern);
}

static void
test_damaged_files (void)
{
  const char *const names[]
      = { "settings.ini", "gossip",     "files", "folders", "traffic",          "web-token",
          "chat.db",      "history.db", "dht-",  "ledger-", "identity.failures" };

  grid_must (grid, "elm", "daemon", "stop", NULL);
  damage ("elm", "settings.ini gossip files folders traffic web-token identity.failures *.db");
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_await_peer_state (grid, "oak", "elm", "alive");
  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    assert_warning ("elm", names[i]);

  g_autoptr (JsonNode) status = grid_json (grid, "elm", "status", NULL);
  g_assert_false (json_object_get_boolean_member (json_node_get_object (status), "hosting"));
  grid_set_hosting (grid, "elm", TRUE);
}

static void
test_damaged_identity (void)
{
  grid_must (grid, "elm", "daemon", "stop", NULL);
  must_sh ("elm", "cp -p $INFINITY_HOME/identity /tmp/identity");
  damage ("elm", "identity");
  grid_must (grid, "elm", "daemon", "start", NULL);
  assert_warning ("elm", "identity.damaged-");
  g_autoptr (GridResult) run = grid_call (grid, "elm", "run", "taskadd", "--generate", "5", NULL);
  g_assert_cmpint (run->status, !=, 0);
  g_assert_nonnull (strstr (run->err, "identity is damaged"));

  grid_must (grid, "elm", "daemon", "stop", NULL);
  must_sh ("elm", "test ! -e $INFINITY_HOME/identity && cp -p /tmp/identity $INFINITY_HOME");
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_await_agreement (grid);
}

static void
test_damaged_membership (void)
{
  grid_must (grid, "elm", "daemon", "stop", NULL);
  /* The file still decodes, but its certificate no longer matches the grid's key. */
  must_sh ("elm", "printf damage | dd of=$INFINITY_HOME/membership bs=1 seek=8 conv=notrunc");
  grid_must (grid, "oak", "daemon", "stop", NULL);
  damage ("oak", "invites");
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_must (grid, "oak", "daemon", "start", NULL);
  assert_warning ("elm", "membership.damaged-");
  assert_warning ("oak", "invites.damaged-");
  grid_join (grid, "elm");
}

static void
add_tests (void)
{
  grid = grid_start (2);
  payload = grid_payload ();
  g_test_add_func ("/state/clock-steps", test_clock_steps);
  g_test_add_func ("/state/damaged-job-store", test_damaged_job_store);
  g_test_add_func ("/state/damaged-files", test_damaged_files);
  g_test_add_func ("/state/damaged-identity", test_damaged_identity);
  g_test_add_func ("/state/damaged-membership", test_damaged_membership);
  g_test_add_func ("/state/retry-after-a-full-disk", test_retry_after_a_full_disk);
  g_test_add_func ("/state/restarted-on-a-full-disk", test_restarted_on_a_full_disk);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
