#include "tests/system/fixture/grid-checks.h"

/* Which hosts a job gets, and what it pays them. oak submits. Each node shares 4 slots and 2 GiB.
 * elm charges 1 credit per second, and ash 2. */

#define CREDIT 1000000
#define JOB_REFUSED 125

static Grid *grid;
static char *payload;

static void
cancel (const char *job)
{
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_await_clean (grid);
}

static void
assert_rate (const char *option, gint64 rate_ucredits)
{
  g_autofree char *job = grid_submit (grid, "oak", option, payload, "wait", NULL);

  grid_await_state (grid, "oak", job, "running");
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  g_autoptr (JsonNode) leases = grid_json (grid, "elm", "host", "leases", NULL);
  JsonNode *lease = json_array_get_element (json_node_get_array (leases), 0);
  g_assert_cmpint (grid_number (shown, "price"), ==, rate_ucredits);
  g_assert_cmpint (grid_number (lease, "price"), ==, rate_ucredits);
  cancel (job);
}

static void
test_job_pays_for_its_share (void)
{
  assert_rate ("--slots=1", CREDIT / 4);
  assert_rate ("--slots=2", CREDIT / 2);
  assert_rate ("--memory=1536M", CREDIT * 3 / 4);
  grid_set (grid, "ash", "--slots", "10", "slots-total", 10);
  grid_assert_prints (grid, "infinity submit --dry-run taskadd -g 5 2>&1",
                      "*on ash *0.2 credits per second*");
  grid_set (grid, "ash", "--slots", "4", "slots-total", 4);
}

static void
test_overpriced_host_is_skipped (void)
{
  grid_set (grid, "ash", "--price", "11", "price", 11 * CREDIT);
  grid_assert_prints (grid, "infinity run --exclude oak taskadd -g 5 2>&1",
                      "*on elm, *Skipping ash: over ten times*");
  grid_set_hosting (grid, "elm", FALSE);
  grid_refused (grid, JOB_REFUSED, "usual price)\nhint: try --max-price 11", "oak", "run", "--host",
                "ash", "true", NULL);
  grid_must (grid, "oak", "run", "--host", "ash", "--max-price", "11", "true", NULL);
  grid_set_hosting (grid, "elm", TRUE);
  grid_set (grid, "ash", "--price", "2", "price", 2 * CREDIT);
  grid_await_clean (grid);
}

static void
test_long_job_avoids_end_of_hours (void)
{
  grid_assert_prints_on (grid, "elm",
                         "infinity host set --hours "
                         "\"mon-sun $(date -d '-2 hours' +%H:%M)-$(date -d '+2 hours' +%H:%M)\"",
                         "*");
  grid_assert_prints (grid,
                      "await 'infinity submit --dry-run -t 5h true 2>&1 | grep -q \"on ash\"'\n"
                      "infinity submit --dry-run -t 20m true 2>&1",
                      "*on elm *");
  g_autofree char *job = grid_submit (grid, "oak", "-t", "5h", payload, "wait", NULL);
  grid_await_waiting (grid, job, 1);
  g_assert_cmpint (grid_count_job_processes (grid, "ash"), >, 0);
  cancel (job);
  grid_must (grid, "elm", "host", "set", "--hours", "always", NULL);
}

static void
test_own_node_if_named_or_needed (void)
{
  grid_assert_prints (grid,
                      "infinity submit --dry-run --host oak true 2>&1; "
                      "infinity submit --name named --host oak true",
                      "*This node is one of the hosts*");
  g_assert_cmpint (grid_wait (grid, "oak", "named-1"), ==, 0);
  grid_assert_prints (grid,
                      "infinity submit --dry-run -N 3 taskadd -g 5 2>&1; "
                      "infinity submit --name large -N 3 taskadd -g 5",
                      "*This node is one of the hosts*");
  g_assert_cmpint (grid_wait (grid, "oak", "large-1"), ==, 0);
  grid_await_clean (grid);
}

static void
test_job_waits_for_other_hosts (void)
{
  g_autofree char *other
      = grid_submit (grid, "elm", "--host", "elm", "--slots=all", payload, "wait", NULL);

  grid_await_state (grid, "elm", other, "running");
  grid_must (grid, "ash", "host", "pause", NULL);
  g_autofree char *job = grid_submit (grid, "oak", payload, "wait", NULL);
  grid_await_cause (grid, job, "hosts-busy", "found", 0);
  /* The waiting job reserves nothing on oak. */
  grid_must (grid, "oak", "run", "--no-wait", "--slots=all", "true", NULL);

  /* oak restarts without a network, and so knows no other node. */
  grid_must (grid, "oak", "daemon", "stop", NULL);
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "oak", NULL, 0, NULL));
  grid_must (grid, "oak", "daemon", "start", NULL);
  grid_await_cause (grid, job, "too-few-hosts", "found", 0);
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "oak", NULL, 0, NULL));

  grid_must (grid, "ash", "host", "resume", NULL);
  grid_await_waiting (grid, job, 1);
  g_assert_cmpint (grid_count_job_processes (grid, "ash"), >, 0);
  grid_must (grid, "elm", "job", "cancel", other, NULL);
  cancel (job);
}

static void
add_tests (void)
{
  payload = grid_payload ();
  grid = grid_start (3);
  for (guint i = 1; i <= 3; i++)
    {
      grid_must (grid, grid_host (grid, i), "host", "set", "--slots", "4", NULL);
      grid_set (grid, grid_host (grid, i), "--memory", "2G", "memory-bytes", (gint64)2 << 30);
    }
  grid_set (grid, "ash", "--price", "2", "price", 2 * CREDIT);
  g_test_add_func ("/planning/job-pays-for-its-share", test_job_pays_for_its_share);
  g_test_add_func ("/planning/overpriced-host-is-skipped", test_overpriced_host_is_skipped);
  g_test_add_func ("/planning/long-job-avoids-end-of-hours", test_long_job_avoids_end_of_hours);
  g_test_add_func ("/planning/own-node-if-named-or-needed", test_own_node_if_named_or_needed);
  g_test_add_func ("/planning/job-waits-for-other-hosts", test_job_waits_for_other_hosts);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
