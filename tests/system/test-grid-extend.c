#include "tests/system/fixture/grid-checks.h"

/* Raises the time limit of jobs. oak submits, and elm and ash charge 1 credit per second. */

#define NO_CREDITS 5
#define TIME_LIMIT 124
#define HOUR_UCREDITS ((gint64)3600 * 1000000)

static Grid *grid;
static char *payload;

static gint64
get_job_limit_us (const char *job)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  return grid_number (shown, "time-limit-us");
}

static gint64
get_lease_limit_us (const char *host)
{
  g_autoptr (JsonNode) leases = grid_json (grid, host, "host", "leases", NULL);

  return grid_number (json_array_get_element (json_node_get_array (leases), 0), "time-limit-us");
}

/* Checks the job, both of its leases, and the credits reserved for them. */
static void
assert_hours (const char *job, gint64 hours)
{
  g_assert_cmpint (get_job_limit_us (job), ==, hours * G_TIME_SPAN_HOUR);
  g_assert_cmpint (get_lease_limit_us ("elm"), ==, hours * G_TIME_SPAN_HOUR);
  g_assert_cmpint (get_lease_limit_us ("ash"), ==, hours * G_TIME_SPAN_HOUR);
  g_assert_cmpint (grid_credits (grid, "oak", "escrowed"), <=, 2 * hours * HOUR_UCREDITS);
  g_assert_cmpint (grid_credits (grid, "oak", "escrowed"), >, (2 * hours - 1) * HOUR_UCREDITS);
}

static char *
start_on_both (void)
{
  char *job = grid_submit (grid, "oak", "--no-requeue", "-N", "2", "--name", "melt", payload,
                           "wait", NULL);

  grid_await_waiting (grid, job, 2);
  return job;
}

static void
cancel (const char *job)
{
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_await_clean (grid);
}

static void
test_all_or_nothing (void)
{
  g_autofree char *job = start_on_both ();

  grid_assert_prints (
      grid, "infinity job extend melt-1 4h 2>&1; infinity job show melt-1",
      "*Extended job melt-1 by 4 hours. Its time limit is now 5 hours.*Max. cost: * 42,000\n*");
  assert_hours (job, 5);

  grid_must (grid, "ash", "host", "set", "--max-time", "6h", NULL);
  grid_refused (grid, 1,
                "cannot extend job melt-1: ash refused: the host limits jobs to 6 hours in total",
                "oak", "job", "extend", job, "2h", NULL);
  grid_must (grid, "ash", "host", "set", "--max-time", "0", NULL);
  grid_must (grid, "elm", "host", "pause", NULL);
  grid_refused (grid, 1, "elm refused: paused", "oak", "job", "extend", job, "1h", NULL);
  grid_must (grid, "elm", "host", "resume", NULL);
  grid_refused (grid, NO_CREDITS, " needed, but only", "oak", "job", "extend", job, "20d", NULL);
  grid_refused (grid, NO_CREDITS, "allowance", "oak", "job", "extend", job, "20d", NULL);
  grid_refused (grid, 1, "cannot exceed 30 days", "oak", "job", "extend", job, "30d", NULL);
  grid_refused (grid, 2, "needs the unit", "oak", "job", "extend", job, "4", NULL);
  assert_hours (job, 5);

  grid_must (grid, "oak", "web", "address", "--plain", "all", NULL);
  grid_assert_prints (grid,
                      "curl -sS --max-time 20 -H \"Authorization: Bearer $(infinity web token)\" "
                      "--json '{\"extra-us\": 3600000000}' "
                      "$(infinity web address)/api/jobs/melt-1/extend",
                      "*\"time-limit-us\"*21600000000*");
  assert_hours (job, 6);
  cancel (job);
  grid_refused (grid, 1, "has finished", "oak", "job", "extend", job, "1h", NULL);
}

static void
test_host_sees_submitter_away (void)
{
  g_autofree char *job = start_on_both ();

  grid_assert_prints_on (grid, "elm", "infinity host leases --json", "*submitter-away\"*: false*");
  grid_signal_node (grid, "oak", SIGSTOP);
  grid_assert_prints_on (grid, "elm",
                         "await 'infinity host leases --json | grep -q \"away. *: true\"'", "");
  grid_signal_node (grid, "oak", SIGCONT);
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_await_peer_state (grid, "oak", "ash", "alive");
  cancel (job);
}

static void
test_running_program_gets_the_time (void)
{
  g_autoptr (InfLabProcess) run = grid_spawn (grid, "oak", "short", "run", "--name", "short",
                                              "--time-limit", "10s", payload, "wait", NULL);

  grid_assert_prints (grid, "await 'infinity jobs 2>&1 | grep -q short-1.*running'", "");
  grid_must (grid, "oak", "job", "extend", "short-1", "+00:00:03", NULL);
  grid_assert_prints (grid, "infinity job wait short-1 2>&1; echo status $?",
                      "*warning: job short-1 reaches its time limit of 13 seconds in *; to add an "
                      "hour, run 'infinity job extend short-1 1h'*status 124*");
  g_assert_cmpint (grid_await_exit (run), ==, TIME_LIMIT);
  grid_poll_log (grid, "oak", "short-1", "reaches its time limit of 13 seconds");
  g_autoptr (JsonNode) job = grid_job (grid, "oak", "short-1");
  g_assert_cmpint (grid_number (job, "spent"), >, 11 * 1000000);
  grid_await_clean (grid);
}

/* The host enforces the limit of a prepaid job. */
static void
test_prepaid_job_and_restart (void)
{
  g_autofree char *job = grid_submit (grid, "oak", "--time-limit", "10s", payload, "wait", NULL);

  grid_await_waiting (grid, job, 1);
  grid_must (grid, "oak", "job", "extend", job, "5s", NULL);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_must (grid, "oak", "daemon", "start", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, TIME_LIMIT);
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  g_assert_cmpint (grid_number (shown, "spent"), >, 13 * 1000000);
  g_assert_cmpint (grid_number (shown, "spent"), <=, 15 * 1000000);
  grid_await_clean (grid);
}

static void
test_queued_job_and_restart (void)
{
  grid_set_hosting (grid, "ash", FALSE);
  g_autofree char *job = grid_submit (grid, "oak", "-N", "2", payload, "wait", NULL);
  grid_await_state (grid, "oak", job, "queued");
  grid_must (grid, "oak", "job", "extend", job, "1h", NULL);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_must (grid, "oak", "daemon", "start", NULL);
  grid_set_hosting (grid, "ash", TRUE);
  grid_await_waiting (grid, job, 2);
  assert_hours (job, 2);
  cancel (job);
}

static void
add_tests (void)
{
  payload = grid_payload ();
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  grid_set (grid, "elm", "--slots", "1", "slots-total", 1);
  grid_set (grid, "ash", "--slots", "1", "slots-total", 1);
  g_test_add_func ("/extend/all-or-nothing", test_all_or_nothing);
  g_test_add_func ("/extend/running-program-gets-the-time", test_running_program_gets_the_time);
  g_test_add_func ("/extend/prepaid-job-and-restart", test_prepaid_job_and_restart);
  g_test_add_func ("/extend/queued-job-and-restart", test_queued_job_and_restart);
  g_test_add_func ("/extend/host-sees-submitter-away", test_host_sees_submitter_away);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
