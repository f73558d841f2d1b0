#include "tests/system/fixture/grid-checks.h"

#include <string.h>
#include <sys/stat.h>

/* Long transfers (large files, many files, slow or high-latency links) and lack of disk space.
 * `-m slow` uses realistic sizes and takes about seven minutes. */

#define SLOW_TIMEOUT_MS (15 * 60 * 1000)

static char *payload;

/* Starts a grid in which only elm accepts jobs. */
static Grid *
start (guint n_hosts)
{
  Grid *grid = grid_start (n_hosts);

  for (guint i = 1; i <= n_hosts; i++)
    if (i != 2)
      grid_set_hosting (grid, grid_host (grid, i), FALSE);
  return grid;
}

static void
set_link (Grid *grid, const char *host, double mbit, double delay_ms)
{
  g_autoptr (GError) error = NULL;

  g_assert_true (inf_lab_request_host (grid->lab, "rate", host, NULL, mbit, &error));
  g_assert_true (inf_lab_request_host (grid->lab, "delay", host, NULL, delay_ms, &error));
}

static void
write_random (Grid *grid, const char *host, const char *name, guint mib)
{
  g_autofree char *script = g_strdup_printf ("head -c %uM /dev/urandom > /tmp/%s", mib, name);

  g_assert_cmpint (lab_fixture_sh (grid->lab, host, script, NULL), ==, 0);
}

typedef struct
{
  Grid *grid;
  const char *job;
  const char *text;
} Watched;

static gboolean
progress_contains (gpointer data)
{
  const Watched *watched = data;
  g_autoptr (JsonNode) job = grid_job (watched->grid, "oak", watched->job);

  return strstr (grid_text (job, "progress-text"), watched->text) != NULL;
}

static gboolean
is_finished (gpointer data)
{
  const Watched *watched = data;
  g_autoptr (JsonNode) job = grid_job (watched->grid, "oak", watched->job);

  return *grid_text (job, "state") == 'd' || *grid_text (job, "state") == 'f';
}

/* Waits for the job to finish and returns its exit status. */
static int
await_end (Grid *grid, const char *job)
{
  Watched watched = { grid, job, NULL };

  grid_poll (is_finished, &watched, SLOW_TIMEOUT_MS, "the job has finished");
  return grid_wait (grid, "oak", job);
}

/* Sends @mib MiB to a host and retrieves the same amount, over a link of @mbit Mbit/s. */
static void
run_round_trip (guint mib, double mbit)
{
  g_autoptr (Grid) grid = start (2);
  g_autofree char *size = g_strdup_printf ("%u", mib);
  g_autofree char *job = NULL;

  write_random (grid, "oak", "input", mib);
  set_link (grid, "elm", mbit, 0);
  job = grid_submit (grid, "oak", "--input", "/tmp/input", "--to", "/tmp/out", payload, "output",
                     size, NULL);
  Watched to = { grid, job, "files to elm" }, from = { grid, job, "files from elm" };
  grid_poll (progress_contains, &to, GRID_TIMEOUT_MS, "inputs are being sent");
  grid_poll (progress_contains, &from, SLOW_TIMEOUT_MS, "outputs are being retrieved");
  g_assert_cmpint (await_end (grid, job), ==, 0);
  g_autofree char *check = g_strdup_printf ("test $(stat -c %%s /tmp/out/output) = %u", mib << 20);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", check, NULL), ==, 0);
  grid_await_clean (grid);
}

static void
test_progress_is_reported (void)
{
  run_round_trip (5, 6);
}

/* Each direction takes longer than the timeout for a stalled transfer. */
static void
test_three_minutes_each_way (void)
{
  run_round_trip (160, 8);
}

static gboolean
has_no_files (gpointer data)
{
  const Grid *grid = data;

  return lab_fixture_sh (grid->lab, "elm", "! find $INFINITY_HOME/objects -size +5M | grep -q .",
                         NULL)
         == 0;
}

/* The second job would need ten minutes to download its input. It must use the cached copy,
 * unaffected by the first job's changes. */
static void
test_slow_inputs_are_sent_once (void)
{
  g_autoptr (Grid) grid = start (2);
  const char *rates[] = { "1M", "10K" };

  write_random (grid, "oak", "original", 6);
  for (guint i = 0; i < G_N_ELEMENTS (rates); i++)
    {
      g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", "cp /tmp/original /tmp/input", NULL), ==,
                       0);
      grid_must (grid, "elm", "host", "set", "--download-rate", rates[i], NULL);
      grid_must (grid, "oak", "run", "--input", "/tmp/input", "--", "/bin/sh", "-c",
                 "test -s /tmp/input && : >/tmp/input", NULL);
      grid_await_clean (grid);
    }
  g_assert_false (has_no_files (grid));
  grid_must (grid, "elm", "host", "set", "--disk", "5M", NULL);
  grid_poll (has_no_files, grid, GRID_TIMEOUT_MS,
             "cached inputs are evicted to meet the disk limit");
}

/* Collects @n outputs of 1 KiB with an RTT of 50 ms. One round trip per file would take minutes. */
static void
collect_small_outputs (guint n)
{
  g_autofree char *number = g_strdup_printf ("%u", n);
  g_autofree char *check = g_strdup_printf ("test $(ls /tmp/out | wc -l) = %u", n);
  g_autoptr (Grid) grid = start (2);
  g_autofree char *job = NULL;

  set_link (grid, "elm", 0, 25);
  job = grid_submit (grid, "oak", "--to", "/tmp/out", payload, "many", number, NULL);
  g_assert_cmpint (await_end (grid, job), ==, 0);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", check, NULL), ==, 0);
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  g_test_message ("collected within %.1f s", (double)(grid_number (shown, "finished-unix")
                                                      - grid_number (shown, "started-unix"))
                                                 / G_USEC_PER_SEC);
}

static void
test_many_small_outputs (void)
{
  collect_small_outputs (4096);
}

static void
test_twenty_thousand_outputs (void)
{
  collect_small_outputs (20000);
}

/* A sparse file of 1 GiB that uses 8 KiB on the host stays sparse in every copy on the
 * submitter. */
static void
test_sparse_output (void)
{
  g_autoptr (Grid) grid = start (2);
  g_autofree char *job = grid_submit (grid, "oak", "--to", "/tmp/out", payload, "hole", "1", NULL);

  g_assert_cmpint (await_end (grid, job), ==, 0);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak",
                                   "test $(stat -c %s /tmp/out/hole) = 1073741824 && "
                                   "test $(du -sm $INFINITY_HOME /tmp/out | awk '{n += $1} "
                                   "END {print n}') -lt 50",
                                   NULL),
                   ==, 0);
}

/* The host checks its disk limit before it downloads anything. */
static void
test_host_out_of_space (void)
{
  g_autoptr (Grid) grid = start (2);
  g_autofree char *job = NULL;

  grid_must (grid, "elm", "host", "set", "--disk", "50M", NULL);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", "truncate -s 60M /tmp/input", NULL), ==, 0);
  job = grid_submit (grid, "oak", "--no-requeue", "--input", "/tmp/input", payload, "output", "1",
                     NULL);
  g_assert_cmpint (await_end (grid, job), !=, 0);
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  g_assert_nonnull (strstr (grid_text (shown, "reason"), "allowed for jobs"));
  grid_await_clean (grid);
}

static gboolean
reports_no_space (gpointer grid)
{
  g_autofree char *err = grid_read (grid, "oak", "run.err");

  return err && strstr (err, "elm: not enough disk space");
}

/* The submitter keeps a reserve of free disk space. The outputs are already paid for, so it
 * waits for space instead of failing. */
static void
test_submitter_out_of_space (void)
{
  g_autoptr (Grid) grid = start (2);

  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak",
                                   "mkdir -p $INFINITY_HOME/objects && "
                                   "mount -t tmpfs -o size=20m none $INFINITY_HOME/objects && "
                                   "mkdir $INFINITY_HOME/objects/tmp",
                                   NULL),
                   ==, 0);
  g_autoptr (InfLabProcess) run
      = grid_spawn (grid, "oak", "run", "run", "--no-software", payload, "output", "40", NULL);
  grid_poll (reports_no_space, grid, GRID_TIMEOUT_MS, "'run' reports the lack of disk space");
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "oak",
                      "mount -t tmpfs -o remount,size=200m none $INFINITY_HOME/objects", NULL),
      ==, 0);
  g_assert_cmpint (grid_await_exit (run), ==, 0);
  grid_await_clean (grid);
}

/* Shares a file on oak and elm, but not on ash. Returns its hash, which the caller frees. */
static char *
share (Grid *grid, guint mib)
{
  g_autoptr (GridResult) result = NULL;

  write_random (grid, "oak", "shared", mib);
  result = grid_call (grid, "oak", "files", "add", "/tmp/shared", NULL);
  g_assert_cmpint (result->status, ==, 0);
  g_autofree char *sha256 = g_strndup (result->out, 64);
  grid_must (grid, "elm", "files", "get", sha256, NULL);
  return g_steal_pointer (&sha256);
}

typedef struct
{
  Grid *grid;
  char *from;
  gint64 after_bytes;
} Transfer;

static gboolean
is_receiving (gpointer data)
{
  Transfer *transfer = data;
  g_autoptr (JsonNode) list = grid_json (transfer->grid, "ash", "files", "transfers", NULL);
  JsonObject *found = grid_find (list, "state", "fetching");

  if (!found || json_object_get_int_member (found, "received") <= transfer->after_bytes)
    return FALSE;
  transfer->from = g_strdup (json_object_get_string_member (found, "from"));
  return TRUE;
}

/* oak is killed halfway through the file. elm, which was throttled until then, sends the rest. */
static void
test_sender_is_killed (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *sha256 = share (grid, 12);
  g_autofree char *check = g_strdup_printf ("sha256sum ~/shared | grep -q %s", sha256);
  Transfer transfer = { grid, .after_bytes = 6 << 20 };
  g_autoptr (InfLabProcess) get = NULL;

  set_link (grid, "oak", 10, 0);
  grid_must (grid, "elm", "host", "set", "--upload-rate", "20K", NULL);
  get = grid_spawn (grid, "ash", "get", "files", "get", sha256, NULL);
  grid_poll (is_receiving, &transfer, GRID_TIMEOUT_MS, "half of the file has arrived");
  g_assert_cmpstr (transfer.from, ==, "oak");
  grid_signal_node (grid, "oak", SIGKILL);
  grid_must (grid, "elm", "host", "set", "--upload-rate", "0", NULL);
  g_assert_cmpint (grid_await_exit (get), ==, 0);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", check, NULL), ==, 0);
  g_free (transfer.from);
}

/* oak replies first but sends very slowly. elm also has the file, but replies later. */
static void
test_slow_source_is_bypassed (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *sha256 = share (grid, 6);
  g_autofree char *first = NULL;
  Transfer transfer = { grid };
  g_autoptr (InfLabProcess) get = NULL;

  /* Open the link from ash to elm now, so that the delay does not affect its handshake. */
  grid_must (grid, "elm", "files", "add", "/etc/hostname", NULL);
  g_autoptr (GridResult) listed = grid_call (grid, "elm", "files", "list", "--json", NULL);
  g_autoptr (JsonNode) list = json_from_string (listed->out, NULL);
  JsonObject *small = grid_find (list, "name", "hostname");
  grid_must (grid, "ash", "files", "get", json_object_get_string_member (small, "sha256"), NULL);

  set_link (grid, "oak", 0.1, 0);
  set_link (grid, "elm", 0, 1000);
  get = grid_spawn (grid, "ash", "get", "files", "get", sha256, NULL);
  grid_poll (is_receiving, &transfer, GRID_TIMEOUT_MS, "the transfer has started");
  g_assert_cmpstr (transfer.from, ==, "oak");
  set_link (grid, "elm", 0, 0);
  g_assert_cmpint (grid_await_exit (get), ==, 0);
  g_free (transfer.from);
}

/* Hashing gibibytes can take longer than the usual timeout of a command. */
static void
await_success (InfLabProcess *process)
{
  int status;

  g_assert_true (inf_lab_process_wait (process, SLOW_TIMEOUT_MS, &status, NULL));
  g_assert_cmpint (status, ==, 0);
  inf_lab_process_free (process);
}

static void
test_five_sparse_gibibytes (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "oak", "truncate -s 5G /tmp/hole && echo end >> /tmp/hole", NULL),
      ==, 0);
  await_success (grid_spawn (grid, "oak", "add", "files", "add", "/tmp/hole", NULL));
  g_autofree char *added = grid_read (grid, "oak", "add.out");
  g_autofree char *sha256 = g_strndup (added, 64);
  set_link (grid, "elm", 8, 0);
  await_success (
      grid_spawn (grid, "elm", "get", "files", "get", "--to", "/tmp/hole", sha256, NULL));
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "elm",
                      "test $(tail -c +5368709121 /tmp/hole) = end && "
                      "test $(du -cm $INFINITY_HOME /tmp/hole | tail -1 | cut -f1) -lt 20",
                      NULL),
      ==, 0);
}

static void
add_tests (void)
{
  payload = grid_payload ();
  if (g_test_slow ())
    {
      g_test_add_func ("/large-files/three-minutes-each-way", test_three_minutes_each_way);
      g_test_add_func ("/large-files/twenty-thousand-outputs", test_twenty_thousand_outputs);
      g_test_add_func ("/large-files/five-sparse-gibibytes", test_five_sparse_gibibytes);
      g_test_add_func ("/large-files/many-small-outputs", test_many_small_outputs);
      g_test_add_func ("/large-files/slow-inputs-are-sent-once", test_slow_inputs_are_sent_once);
      return;
    }
  g_test_add_func ("/large-files/progress-is-reported", test_progress_is_reported);
  g_test_add_func ("/large-files/sparse-output", test_sparse_output);
  g_test_add_func ("/large-files/host-out-of-space", test_host_out_of_space);
  g_test_add_func ("/large-files/submitter-out-of-space", test_submitter_out_of_space);
  g_test_add_func ("/large-files/sender-is-killed", test_sender_is_killed);
  g_test_add_func ("/large-files/slow-source-is-bypassed", test_slow_source_is_bypassed);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
