#include "tests/system/fixture/grid-checks.h"

#include <glib/gstdio.h>
#include <string.h>

/* What hosts do on their own: they keep results across a restart, and answer for a submitter that
 * is away. oak submits; elm and ash are hosts. */

#define SLOW_MBIT 8
/* Makes a script wait for open_gate(). */
#define GATE "touch gate; echo waiting; while test -e gate; do sleep 0.1; done\n"

static Grid *grid;
static char *payload;

static void
kill_node (const char *host)
{
  grid_signal_node (grid, host, SIGKILL);
  grid_await_node_gone (grid, host);
}

static void
start_node (const char *host)
{
  grid_must (grid, host, "daemon", "start", NULL);
}

/* Returns: (transfer full): the only lease on @host */
static JsonNode *
get_lease (const char *host)
{
  g_autoptr (JsonNode) leases = grid_json (grid, host, "host", "leases", NULL);

  g_assert_cmpuint (json_array_get_length (json_node_get_array (leases)), ==, 1);
  return json_array_dup_element (json_node_get_array (leases), 0);
}

static gboolean
is_stopped (gpointer host)
{
  g_autoptr (JsonNode) lease = get_lease (host);

  return g_str_equal (grid_text (lease, "state"), "stopped");
}

static gboolean
elm_counts_mib (gpointer size_mib)
{
  g_autoptr (JsonNode) leases = grid_json (grid, "elm", "host", "leases", NULL);
  JsonArray *array = json_node_get_array (leases);
  gint64 size_bytes = 0;

  for (guint i = 0; i < json_array_get_length (array); i++)
    size_bytes += grid_number (json_array_get_element (array, i), "disk-bytes");
  return size_bytes >> 20 >= GPOINTER_TO_INT (size_mib);
}

static void
await_disk_use (int size_mib)
{
  grid_poll (elm_counts_mib, GINT_TO_POINTER (size_mib), GRID_TIMEOUT_MS, "elm counts the files");
}

static JsonNode *
await_stopped (const char *host)
{
  grid_poll (is_stopped, (gpointer)host, GRID_TIMEOUT_MS, "the lease is stopped");
  return get_lease (host);
}

/* Returns: whether the shell command @script succeeds in the directory of leases of @host */
static gboolean
succeeds_in_leases (const char *host, const char *script)
{
  g_autofree char *home = inf_lab_dup_infinity_home (grid->lab, host);
  g_autofree char *dir = g_build_filename (home, "leases", NULL);
  const char *argv[] = { "/bin/sh", "-c", script, NULL };
  int status = -1;

  g_spawn_sync (dir, (char **)argv, NULL, G_SPAWN_STDERR_TO_DEV_NULL, NULL, NULL, NULL, NULL,
                &status, NULL);
  return status == 0;
}

static gboolean
succeeds_on_elm (gpointer script)
{
  return succeeds_in_leases ("elm", script);
}

static void
await_on_elm (const char *script)
{
  grid_poll (succeeds_on_elm, (gpointer)script, GRID_TIMEOUT_MS, script);
}

static void
open_gate (void)
{
  await_on_elm ("find . -name gate -print -delete | grep -q .");
}

static gboolean
is_paid (gpointer host)
{
  return succeeds_in_leases (host, "test -s */started");
}

static gboolean
has_earned (gpointer host)
{
  g_autoptr (JsonNode) lease = get_lease (host);

  return grid_number (lease, "earned") > 3 * grid_number (lease, "price");
}

/* The host restarts while the submitter, which was downloading the results, is down. */
static void
test_results_survive_a_crash (void)
{
  gint64 before_ucredits = grid_credits (grid, "oak", "balance");

  grid_assert_prints (grid, "mkdir /tmp/in && cd /tmp/in && echo 1 >same && echo 2 >gone", "");
  g_assert_true (inf_lab_request_host (grid->lab, "rate", "elm", NULL, SLOW_MBIT, NULL));
  g_autofree char *job
      = grid_submit (grid, "oak", "--host", "elm", "--input", "/tmp/in", "--to", "/tmp/out", "sh",
                     "-c", "head -c 8M /dev/urandom >large; echo 3 >tool; chmod 755 tool", NULL);
  await_on_elm ("find . -name large -links 2 | grep -q .");
  kill_node ("oak");
  g_autoptr (JsonNode) before = await_stopped ("elm");
  kill_node ("elm");
  g_assert_true (inf_lab_request_host (grid->lab, "rate", "elm", NULL, 0, NULL));
  start_node ("elm");

  g_autoptr (JsonNode) after = await_stopped ("elm");
  g_assert_cmpstr (grid_text (after, "end-reason"), ==, "");
  g_assert_cmpstr (grid_text (after, "submitter-name"), ==, "oak");
  g_assert_cmpint (grid_number (after, "earned"), ==, grid_number (before, "earned"));
  await_disk_use (8);
  gint64 kept_us = grid_number (after, "kept-until-unix") - grid_number (after, "ended-unix");
  g_assert_cmpint ((kept_us + G_TIME_SPAN_MINUTE) / G_TIME_SPAN_HOUR, ==, 7 * 24);

  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_assert_prints (grid, "cd /tmp/out; echo $(find . -type f | sort) $(stat -c %a tool)",
                      "./large ./tool 755\n");
  grid_await_clean (grid);
  g_assert_cmpint (before_ucredits - grid_credits (grid, "oak", "balance"), ==,
                   grid_number (after, "earned"));
}

/* The restarted host offers no files until the submitter asks for their list again. */
static void
test_download_survives_a_crash (void)
{
  g_assert_true (inf_lab_request_host (grid->lab, "rate", "elm", NULL, SLOW_MBIT, NULL));
  g_autofree char *job = grid_submit (grid, "oak", "--host", "elm", "--to", "/tmp/again", "sh",
                                      "-c", "head -c 8M /dev/urandom >large", NULL);
  await_on_elm ("test -e */synced");
  kill_node ("elm");
  g_assert_true (inf_lab_request_host (grid->lab, "rate", "elm", NULL, 0, NULL));
  start_node ("elm");
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_assert_prints (grid, "stat -c %s /tmp/again/large", "8388608\n");
  grid_await_clean (grid);
}

static void
test_interrupted_job_is_billed_for_its_time (void)
{
  gint64 before_ucredits = grid_credits (grid, "oak", "balance");
  gint64 start_us = g_get_monotonic_time ();
  g_autofree char *job
      = grid_submit (grid, "oak", "--no-requeue", "--host", "elm", payload, "wait", NULL);

  grid_await_waiting (grid, job, 1);
  grid_poll (has_earned, (gpointer) "elm", GRID_TIMEOUT_MS, "the host has recorded some time");
  kill_node ("oak");
  kill_node ("elm");
  gint64 took_us = g_get_monotonic_time () - start_us;
  start_node ("elm");

  g_autoptr (JsonNode) lease = await_stopped ("elm");
  gint64 earned_ucredits = grid_number (lease, "earned");
  g_assert_cmpstr (grid_text (lease, "end-reason"), ==,
                   "the host went down while the job was running");
  g_assert_cmpint (earned_ucredits, >, 0);
  g_assert_cmpint (earned_ucredits, <, took_us * grid_number (lease, "price") / G_USEC_PER_SEC);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 125);
  grid_await_clean (grid);
  g_assert_cmpint (before_ucredits - grid_credits (grid, "oak", "balance"), ==, earned_ucredits);
}

/* Kept results don't stop the owner from disconnecting. Altered ones are deleted. */
static void
test_altered_state_is_rejected (void)
{
  g_autofree char *job
      = grid_submit (grid, "oak", "--no-requeue", "--host", "elm", payload, "wait", NULL);

  await_on_elm ("test -s */started");
  kill_node ("oak");
  kill_node ("elm");
  start_node ("elm");
  json_node_unref (await_stopped ("elm"));
  grid_must (grid, "elm", "disconnect", NULL);
  g_assert_true (succeeds_in_leases ("elm", "sed -i s/oak/fir/ */started */stopped"));
  grid_must (grid, "elm", "connect", NULL);
  await_on_elm ("test -z \"$(ls)\"");
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 125);
  grid_await_clean (grid);
}

/* Leaves 4 MiB of ash's results on elm, which may delete them because they exceeded its limit. */
static char *
leave_evictable_results (void)
{
  char *job = grid_submit (grid, "ash", "--no-requeue", "--no-software", "--host", "elm", "/bin/sh",
                           "-c", "head -c 4M /dev/urandom >kept; sleep 1000", NULL);

  await_on_elm ("test -s */started");
  kill_node ("ash");
  await_disk_use (4);
  grid_must (grid, "elm", "host", "set", "--disk", "1M", NULL);
  json_node_unref (await_stopped ("elm"));
  grid_must (grid, "elm", "host", "set", "--disk", "64M", NULL);
  return job;
}

/* The first checkpoint fits beside the kept results. The second would not fit even without them. */
static void
test_checkpoints_and_the_disk_limit (void)
{
  g_autofree char *absent = leave_evictable_results ();
  g_autofree char *job
      = grid_submit (grid, "oak", "--no-software", "--host", "elm", "--name", "large", "--retries",
                     "0", "--checkpoint-files", "state", "/bin/sh", "-c",
                     "head -c 16M /dev/urandom >state; " GATE "echo @infinity checkpoint; " GATE
                     "truncate -s 60M state; echo @infinity checkpoint; sleep 1000",
                     NULL);

  await_disk_use (4 + 16);
  open_gate ();
  grid_assert_prints (grid, "await 'infinity job show large-1 | grep -q ^Checkpoint'", "");
  open_gate ();
  grid_assert_prints (grid, "await 'infinity job show large-1 | grep -q \"not enough disk\"'", "");
  g_assert_true (succeeds_on_elm ((gpointer) "find . -name kept | grep -q ."));

  kill_node ("oak");
  kill_node ("elm");
  start_node ("elm");
  await_disk_use (4 + 16 + 16);
  grid_must (grid, "elm", "host", "set", "--disk", "10G", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 125);
  g_assert_cmpint (grid_wait (grid, "ash", absent), ==, 125);
  grid_await_clean (grid);
}

static void
test_dht_is_unavailable (void)
{
  static const char script[]
      = "put () { curl -s -i -X PUT -d 1 -H 'Content-Type: application/octet-stream' "
        "$INFINITY_DHT/job/$INFINITY_JOB/key >reply; }\n" GATE
        "put && grep -q '^HTTP/1.1 503' reply && grep -q '^Retry-After: ' reply && touch refused\n"
        "until put && grep -q '^HTTP/1.1 200' reply; do sleep 0.1; done\n";
  g_autofree char *job = grid_submit (grid, "oak", "--host", "elm", "sh", "-c", script, NULL);

  grid_await_waiting (grid, job, 1);
  grid_signal_node (grid, "oak", SIGSTOP);
  open_gate ();
  await_on_elm ("find . -name refused | grep -q .");
  grid_signal_node (grid, "oak", SIGCONT);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_await_clean (grid);
}

/* Starts a rank on each host, and kills the submitter. */
static char *
submit_and_leave (void)
{
  char *job
      = grid_submit (grid, "oak", "--no-requeue", "--host", "elm,ash", "--to", "/tmp/both", "sh",
                     "-c", "test $INFINITY_HOST = ash && exit\n" GATE "echo 42 >answer", NULL);

  grid_await_waiting (grid, job, 1);
  await_on_elm ("test -s */started");
  grid_poll (is_paid, (gpointer) "ash", GRID_TIMEOUT_MS, "ash has its voucher");
  kill_node ("oak");
  return job;
}

static void
test_job_ends_on_all_hosts (void)
{
  gint64 before_ucredits = grid_credits (grid, "oak", "balance");
  g_autofree char *job = submit_and_leave ();

  open_gate ();
  json_node_unref (await_stopped ("elm"));
  g_autoptr (JsonNode) other = await_stopped ("ash");
  g_assert_cmpstr (grid_text (other, "end-reason"), ==, "");
  kill_node ("elm");
  start_node ("elm");
  g_autoptr (JsonNode) first = await_stopped ("elm");

  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_assert_prints (grid, "cat /tmp/both/answer", "42\n");
  grid_await_clean (grid);
  g_assert_cmpint (before_ucredits - grid_credits (grid, "oak", "balance"), ==,
                   grid_number (first, "earned") + grid_number (other, "earned"));
}

/* The job fails although the lost host has not returned. */
static void
test_host_is_lost (gconstpointer lost)
{
  gboolean is_first = g_str_equal (lost, "elm");
  g_autofree char *job = submit_and_leave ();

  kill_node (lost);
  g_autoptr (JsonNode) lease = await_stopped (is_first ? "ash" : "elm");
  g_assert_cmpstr (grid_text (lease, "end-reason"), ==,
                   is_first ? "the job's first host elm was lost" : "the job's host ash was lost");
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 125);
  grid_assert_cause (grid, job, "host-died link-lost", lost);
  start_node (lost);
  grid_await_clean (grid);
}

static void
test_hosts_are_partitioned (void)
{
  grid_must (grid, "elm", "host", "set", "--submitter-timeout", "5s", NULL);
  grid_must (grid, "ash", "host", "set", "--submitter-timeout", "5s", NULL);
  g_autofree char *job = submit_and_leave ();

  g_assert_true (inf_lab_request_host (grid->lab, "cut", "elm", NULL, 0, NULL));
  g_autoptr (JsonNode) other = await_stopped ("ash");
  g_autoptr (JsonNode) first = await_stopped ("elm");
  g_assert_cmpstr (grid_text (other, "end-reason"), ==, "the job's first host elm was lost");
  g_assert_cmpstr (grid_text (first, "end-reason"), ==, "the job's host ash was lost");
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "elm", NULL, 0, NULL));
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 125);
  grid_await_clean (grid);
}

static void
add_tests (void)
{
  payload = grid_payload ();
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  g_test_add_func ("/retention/results-survive-a-crash", test_results_survive_a_crash);
  g_test_add_func ("/retention/download-survives-a-crash", test_download_survives_a_crash);
  g_test_add_func ("/retention/interrupted-job", test_interrupted_job_is_billed_for_its_time);
  g_test_add_func ("/retention/altered-state", test_altered_state_is_rejected);
  g_test_add_func ("/retention/checkpoints", test_checkpoints_and_the_disk_limit);
  g_test_add_func ("/retention/dht-is-unavailable", test_dht_is_unavailable);
  g_test_add_func ("/retention/job-ends-on-all-hosts", test_job_ends_on_all_hosts);
  g_test_add_data_func ("/retention/first-host-is-lost", "elm", test_host_is_lost);
  g_test_add_data_func ("/retention/other-host-is-lost", "ash", test_host_is_lost);
  g_test_add_func ("/retention/hosts-are-partitioned", test_hosts_are_partitioned);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
