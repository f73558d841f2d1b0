#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* The owner's controls on elm, and their effect on a job from oak. */

#define JOB_FAILED 125
#define JOB_REFUSED 125

static Grid *grid;
static char *payload;

static char *
run_here (void)
{
  g_autofree char *job = grid_submit (grid, "oak", "--no-requeue", payload, "wait", NULL);

  grid_await_waiting (grid, job, 1);
  return g_steal_pointer (&job);
}

static gboolean
has_sharing_state (gpointer data)
{
  g_autoptr (JsonNode) shown = grid_json (grid, "elm", "host", "show", "--json", NULL);

  return g_str_equal (grid_text (shown, "state"), data);
}

static void
await_sharing (const char *state)
{
  grid_poll (has_sharing_state, (gpointer)state, GRID_TIMEOUT_MS, state);
}

static gboolean
has_connection (gpointer data)
{
  g_autoptr (JsonNode) shown = grid_json (grid, "elm", "status", "--json", NULL);

  return g_str_equal (grid_text (shown, "connection"), data);
}

static void
await_connection (const char *state)
{
  grid_poll (has_connection, (gpointer)state, GRID_TIMEOUT_MS, state);
}

/* Checks that neither the cause nor the log blames the network. */
static void
assert_stopped_by_owner (const char *job)
{
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, JOB_FAILED);
  grid_assert_cause (grid, job, "host-stopped", "elm");
  g_autoptr (GridResult) log = grid_call (grid, "oak", "job", "log", job, NULL);
  g_assert_true (g_str_has_suffix (log->out, "waiting\n"));
  g_assert_cmpstr (log->err, ==, "");
}

static void
test_a_pause_suspends_jobs (void)
{
  g_autofree char *job = run_here ();

  await_sharing ("hosting");
  grid_assert_prints_on (grid, "elm", "infinity host pause 2>&1",
                         "* of oak *: suspended (paused).\n");
  await_sharing ("paused");
  {
    g_autoptr (GridResult) second = grid_call (grid, "oak", "run", payload, "try", NULL);
    g_assert_cmpint (second->status, ==, JOB_REFUSED);
  }
  g_assert_cmpint (grid_count_job_processes (grid, "elm"), >, 0);
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_must (grid, "elm", "host", "resume", NULL);
  await_sharing ("ready");
  grid_await_clean (grid);
}

static void
test_pause_can_stop_jobs (void)
{
  const char *hosts[] = { "elm", NULL };
  g_autofree char *job = run_here ();

  grid_must (grid, "elm", "host", "pause", "1h", "--stop", NULL);
  grid_await_processes_gone_us (grid, hosts);
  assert_stopped_by_owner (job);
  {
    g_autoptr (GridResult) past = grid_call (grid, "elm", "host", "history", NULL);
    g_assert_nonnull (strstr (past->out, "paused"));
    g_assert_null (strstr (past->out, "paused ("));
  }
  grid_must (grid, "elm", "host", "resume", NULL);
  await_sharing ("ready");
  grid_await_clean (grid);
}

static void
test_history_survives_a_crash (void)
{
  g_autofree char *job = run_here ();
  g_autoptr (JsonNode) before = grid_json (grid, "elm", "host", "history", NULL);

  g_assert_null (grid_find (before, "job", job));
  grid_signal_node (grid, "elm", SIGKILL);
  grid_await_node_gone (grid, "elm");
  g_autoptr (JsonNode) after = grid_json (grid, "elm", "host", "history", NULL);
  JsonObject *lease = grid_find (after, "job", job);
  g_assert_nonnull (lease);
  g_assert_nonnull (strstr (json_object_get_string_member (lease, "end-reason"), "went down"));
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, JOB_FAILED);
}

/* A program that handles SIGTERM can write a checkpoint, which the submitter retrieves. */
static void
test_a_program_saves_before_it_is_stopped (void)
{
  g_autofree char *job
      = grid_submit (grid, "oak", "--no-requeue", "--to", "/tmp/saved", payload, "save", NULL);
  g_autofree char *saved = NULL;

  grid_await_waiting (grid, job, 1);
  grid_must (grid, "elm", "host", "pause", "1h", "--stop", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, JOB_FAILED);
  saved = grid_read (grid, "oak", "saved/restart");
  g_assert_cmpstr (saved, ==, "so far\n");
  grid_must (grid, "elm", "host", "resume", NULL);
  await_sharing ("ready");
  grid_await_clean (grid);
}

static void
test_only_listed_submitters_run (void)
{
  grid_refused (grid, 1, "no node has the name", "elm", "host", "set", "--allow=okk", NULL);
  grid_must (grid, "elm", "host", "set", "--submitters=listed", NULL);
  grid_refused (grid, JOB_REFUSED, "only from listed submitters", "oak", "run", "/bin/true", NULL);
  grid_must (grid, "elm", "host", "set", "--allow=oak", NULL);
  grid_must (grid, "oak", "run", "/bin/true", NULL);
  grid_must (grid, "elm", "host", "set", "--submitters=all", NULL);
  grid_await_clean (grid);
}

static void
test_disconnecting_asks_first_and_waits (void)
{
  g_autofree char *job = run_here ();

  grid_refused (grid, 1, "still active", "elm", "disconnect", NULL);
  grid_must (grid, "elm", "disconnect", "--finish", NULL);
  await_connection ("disconnecting");
  g_assert_cmpint (grid_count_job_processes (grid, "elm"), >, 0);
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  await_connection ("offline");
  grid_await_peer_state (grid, "oak", "elm", "left");
  grid_must (grid, "elm", "connect", NULL);
  await_connection ("connected");
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_await_clean (grid);
}

static void
test_disconnecting_stops_jobs (void)
{
  const char *hosts[] = { "elm", NULL };
  g_autofree char *job = run_here ();

  grid_must (grid, "elm", "disconnect", "--stop", NULL);
  await_connection ("offline");
  grid_await_processes_gone_us (grid, hosts);
  assert_stopped_by_owner (job);
  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_must (grid, "elm", "host", "show", NULL);
  await_connection ("offline");
  grid_must (grid, "elm", "connect", NULL);
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_await_clean (grid);
}

/* The transfer takes longer than the 10 s that submitters get when an owner stops all jobs. */
static void
test_disconnecting_waits_for_outputs (void)
{
  g_assert_true (inf_lab_request_host (grid->lab, "rate", "elm", NULL, 3, NULL));
  g_autofree char *job = grid_submit (grid, "oak", payload, "output", "8", NULL);

  grid_await_state (grid, "oak", job, "collecting");
  grid_must (grid, "elm", "disconnect", "--finish", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  await_connection ("offline");
  g_assert_true (inf_lab_request_host (grid->lab, "rate", "elm", NULL, 0, NULL));
  grid_must (grid, "elm", "connect", NULL);
  grid_await_peer_state (grid, "oak", "elm", "alive");
}

static void
test_disconnecting_times_out_dead_submitter (void)
{
  g_autoptr (InfLabProcess) run
      = grid_spawn (grid, "oak", "run", "run", "--name", "attached", payload, "wait", NULL);

  grid_await_waiting (grid, "attached-1", 1);
  grid_signal_node (grid, "oak", SIGKILL);
  g_assert_cmpint (grid_await_exit (run), !=, 0);
  grid_must (grid, "elm", "disconnect", "--finish", NULL);
  grid_poll (has_connection, (gpointer) "offline", 3 * GRID_TIMEOUT_MS, "offline");
}

typedef struct
{
  char *lease;
  char *log;
} Printed;

static gboolean
has_printed (gpointer data)
{
  Printed *printed = data;
  g_autoptr (GridResult) log = grid_call (grid, "elm", "host", "log", printed->lease, NULL);

  g_free (printed->log);
  printed->log = g_strdup (log->out);
  return strstr (printed->log, "waiting\n") != NULL;
}

static gboolean
has_usage (gpointer data)
{
  g_autoptr (JsonNode) job = grid_job (grid, "oak", data);
  JsonObject *host
      = grid_find (json_object_get_member (json_node_get_object (job), "usage"), "name", "elm");

  g_assert_cmpstr (json_object_get_string_member (host, "address"), ==, "10.99.0.2");
  return json_object_get_int_member (host, "cpu-milli") >= 0
         && json_object_get_int_member (host, "memory-used") > 0;
}

static gboolean
has_progress (gpointer data)
{
  g_autoptr (JsonNode) leases = grid_json (grid, "elm", "host", "leases", NULL);
  JsonObject *lease = grid_find (leases, "progress-text", "waiting");

  return lease && json_object_get_double_member (lease, "progress") == 0.5
         && json_array_get_length (json_object_get_array_member (lease, "hosts")) == 1;
}

/* The owner can read the output that passes through the host in Open MPI's streams, but only
 * while the lease exists. */
static void
test_the_owner_sees_job_output (void)
{
  g_autofree char *job = run_here ();
  g_autoptr (GridResult) leases = grid_call (grid, "elm", "host", "leases", "--quiet", NULL);
  Printed printed = { g_strstrip (leases->out), NULL };

  grid_poll (has_printed, &printed, GRID_TIMEOUT_MS, "the host's log has the job's output");
  g_assert_cmpstr (printed.log, ==, "@infinity progress 0.5 waiting\nwaiting\n");
  grid_poll (has_usage, job, GRID_TIMEOUT_MS, "the host reports the job's resource use");
  grid_poll (has_progress, NULL, GRID_TIMEOUT_MS, "the host knows the job's progress");
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_await_clean (grid);
  grid_refused (grid, 1, "no lease id", "elm", "host", "log", printed.lease, NULL);
  g_free (printed.log);
}

/* elm is not the first host, so the short job can end before elm has reported on it. */
static void
test_the_owner_refuses_direct_sockets (void)
{
  grid_must (grid, "elm", "host", "set", "--direct-sockets", "no", NULL);
  grid_set_hosting (grid, "oak", TRUE);
  grid_assert_prints (
      grid,
      "run='infinity run -q --unencrypted --separate-folders'\n"
      "$run --name alone --host elm /bin/true; $run --name pair --host oak,elm /bin/true\n"
      "infinity job show alone-1 | grep -c Network; infinity job show pair-1 | grep Network",
      "0\nNetwork: * forwarded: on elm, the owner has turned off direct sockets*");
  grid_set_hosting (grid, "oak", FALSE);
  grid_must (grid, "elm", "host", "set", "--direct-sockets", "yes", NULL);
  grid_await_clean (grid);
}

static void
add_tests (void)
{
  grid = grid_start (2);
  payload = grid_payload ();
  grid_set_hosting (grid, "oak", FALSE);
#define ADD(path, func) g_test_add_func ("/system/owner/" path, func)
  if (g_test_slow ())
    {
      ADD ("disconnecting-waits-for-outputs", test_disconnecting_waits_for_outputs);
      ADD ("disconnecting-times-out-dead-submitter", test_disconnecting_times_out_dead_submitter);
      return;
    }
  ADD ("a-pause-suspends-jobs", test_a_pause_suspends_jobs);
  ADD ("pause-can-stop-jobs", test_pause_can_stop_jobs);
  ADD ("a-program-saves-before-it-is-stopped", test_a_program_saves_before_it_is_stopped);
  ADD ("the-owner-sees-job-output", test_the_owner_sees_job_output);
  ADD ("the-owner-refuses-direct-sockets", test_the_owner_refuses_direct_sockets);
  ADD ("only-listed-submitters-run", test_only_listed_submitters_run);
  ADD ("disconnecting-asks-first-and-waits", test_disconnecting_asks_first_and_waits);
  ADD ("disconnecting-stops-jobs", test_disconnecting_stops_jobs);
  ADD ("history-survives-a-crash", test_history_survives_a_crash);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
