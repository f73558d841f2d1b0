#include "tests/system/fixture/grid-checks.h"

#include <string.h>
#include <sys/stat.h>

/* Files that take long, because they are large, because the link is slow or long, or because there
 * are many of them; and those that have no room. `-m slow` has the real thing, which takes seven
 * minutes. */

#define SLOW_TIMEOUT_MS (15 * 60 * 1000)

static char *payload;

/* Jobs run on elm alone. */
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
set_wire (Grid *grid, const char *host, double mbit, double delay_ms)
{
  g_autoptr (GError) error = NULL;

  g_assert_true (inf_lab_rate (grid->lab, host, mbit, &error));
  g_assert_true (inf_lab_delay (grid->lab, host, delay_ms, &error));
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
says (gpointer data)
{
  const Watched *watched = data;
  g_autoptr (JsonNode) job = grid_job (watched->grid, "oak", watched->job);

  return strstr (grid_text (job, "progress-text"), watched->text) != NULL;
}

static gboolean
is_over (gpointer data)
{
  const Watched *watched = data;
  g_autoptr (JsonNode) job = grid_job (watched->grid, "oak", watched->job);

  return *grid_text (job, "state") == 'd' || *grid_text (job, "state") == 'f';
}

/* Returns: the exit status of waiting for it, which is its own */
static int
await_end (Grid *grid, const char *job)
{
  Watched watched = { grid, job, NULL };

  grid_poll (is_over, &watched, SLOW_TIMEOUT_MS, "a job that is over");
  return grid_wait (grid, "oak", job);
}

/* @mib MiB to a host and as many back, over a link of @mbit Mbit/s. */
static void
there_and_back (guint mib, double mbit)
{
  g_autoptr (Grid) grid = start (2);
  g_autofree char *size = g_strdup_printf ("%u", mib);
  g_autofree char *job = NULL;

  write_random (grid, "oak", "input", mib);
  set_wire (grid, "elm", mbit, 0);
  job = grid_submit (grid, "oak", "--input", "/tmp/input", "--to", "/tmp/out", payload, "output",
                     size, NULL);
  Watched to = { grid, job, "files to elm" }, from = { grid, job, "files from elm" };
  grid_poll (says, &to, GRID_TIMEOUT_MS, "inputs on their way");
  grid_poll (says, &from, SLOW_TIMEOUT_MS, "outputs on their way");
  g_assert_cmpint (await_end (grid, job), ==, 0);
  g_autofree char *check = g_strdup_printf ("test $(stat -c %%s /tmp/out/output) = %u", mib << 20);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", check, NULL), ==, 0);
  grid_await_clean (grid);
}

static void
test_movement_is_told (void)
{
  there_and_back (5, 6);
}

/* Each way takes longer than anybody waits for what stands still. */
static void
test_three_minutes_each_way (void)
{
  there_and_back (160, 8);
}

static gboolean
has_no_files (gpointer grid)
{
  g_autoptr (JsonNode) files = grid_json (grid, "elm", "files", NULL);

  return json_array_get_length (json_node_get_array (files)) == 0;
}

/* The second job would wait ten minutes for its input; it finds it, and not as the first left it.
 */
static void
test_slow_inputs_are_sent_once (void)
{
  g_autoptr (Grid) grid = start (2);
  const char *rates[] = { "1M", "10K" };

  write_random (grid, "oak", "input", 6);
  for (guint i = 0; i < G_N_ELEMENTS (rates); i++)
    {
      grid_must (grid, "elm", "host", "set", "--download", rates[i], NULL);
      grid_must (grid, "oak", "run", "--input", "/tmp/input", "--", "/bin/sh", "-c",
                 "test -s input && : > input", NULL);
      grid_await_clean (grid);
    }
  g_assert_false (has_no_files (grid));
  grid_must (grid, "elm", "host", "set", "--disk", "5M", NULL);
  grid_poll (has_no_files, grid, GRID_TIMEOUT_MS, "kept inputs give way to the owner's limit");
}

/* @n outputs of 1 KiB over a link of 50 ms: thousands of round trips would take minutes. */
static void
collect_small_outputs (guint n)
{
  g_autofree char *number = g_strdup_printf ("%u", n);
  g_autofree char *check = g_strdup_printf ("test $(ls /tmp/out | wc -l) = %u", n);
  g_autoptr (Grid) grid = start (2);
  g_autofree char *job = NULL;

  set_wire (grid, "elm", 0, 25);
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

/* 1 GiB that takes 8 KiB at the host takes little at home, on all of their way. */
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

/* Looked at before anything is fetched. */
static void
test_host_without_room (void)
{
  g_autoptr (Grid) grid = start (2);
  g_autofree char *job = NULL;

  grid_must (grid, "elm", "host", "set", "--disk", "50M", NULL);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", "truncate -s 60M /tmp/input", NULL), ==, 0);
  job = grid_submit (grid, "oak", "--input", "/tmp/input", payload, "output", "1", NULL);
  g_assert_cmpint (await_end (grid, job), !=, 0);
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  g_assert_nonnull (strstr (grid_text (shown, "reason"), "of disk that jobs may use"));
  grid_await_clean (grid);
}

static gboolean
says_no_room (gpointer grid)
{
  g_autofree char *said = grid_read (grid, "oak", "run.err");

  return said && strstr (said, "waiting for this machine's disk: elm: no room for");
}

/* What comes home leaves the disk room to breathe, and waits for that: it is paid for. */
static void
test_submitter_without_room (void)
{
  g_autoptr (Grid) grid = start (2);

  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak",
                                   "mkdir -p $INFINITY_HOME/objects && "
                                   "mount -t tmpfs -o size=20m none $INFINITY_HOME/objects && "
                                   "mkdir $INFINITY_HOME/objects/tmp",
                                   NULL),
                   ==, 0);
  g_autoptr (InfLabProcess) run
      = grid_spawn (grid, "oak", "run", "run", payload, "output", "40", NULL);
  grid_poll (says_no_room, grid, GRID_TIMEOUT_MS, "run says what it waits for");
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "oak",
                      "mount -t tmpfs -o remount,size=200m none $INFINITY_HOME/objects", NULL),
      ==, 0);
  g_assert_cmpint (grid_await_exit (run), ==, 0);
  grid_await_clean (grid);
}

/* Returns: (transfer full): the hash of a file that oak and elm share, and ash has none of */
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
is_coming (gpointer data)
{
  Transfer *transfer = data;
  g_autoptr (JsonNode) list = grid_json (transfer->grid, "ash", "files", "transfers", NULL);
  JsonObject *found = grid_find (list, "state", "fetching");

  if (!found || json_object_get_int_member (found, "got") <= transfer->after_bytes)
    return FALSE;
  transfer->from = g_strdup (json_object_get_string_member (found, "from"));
  return TRUE;
}

/* The sender is killed at half of the file. Elm, which hardly sent until then, finishes it. */
static void
test_sender_is_killed (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *sha256 = share (grid, 12);
  g_autofree char *check = g_strdup_printf ("sha256sum ~/shared | grep -q %s", sha256);
  Transfer transfer = { grid, .after_bytes = 6 << 20 };
  g_autoptr (InfLabProcess) get = NULL;

  set_wire (grid, "oak", 10, 0);
  grid_must (grid, "elm", "host", "set", "--upload", "20K", NULL);
  get = grid_spawn (grid, "ash", "get", "files", "get", sha256, NULL);
  grid_poll (is_coming, &transfer, GRID_TIMEOUT_MS, "half of a file");
  g_assert_cmpstr (transfer.from, ==, "oak");
  grid_signal_node (grid, "oak", SIGKILL);
  grid_must (grid, "elm", "host", "set", "--upload", "0", NULL);
  g_assert_cmpint (grid_await_exit (get), ==, 0);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", check, NULL), ==, 0);
  g_free (transfer.from);
}

/* Oak answers first and then trickles. Elm, which answers later, has the file too. */
static void
test_a_trickle_is_passed_over (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *sha256 = share (grid, 6);
  g_autofree char *first = NULL;
  Transfer transfer = { grid };
  g_autoptr (InfLabProcess) get = NULL;

  /* ash has a link to elm, which it would else make first */
  grid_must (grid, "elm", "files", "add", "/etc/hostname", NULL);
  g_autoptr (GridResult) listed = grid_call (grid, "elm", "files", "--json", NULL);
  g_autoptr (JsonNode) list = json_from_string (listed->out, NULL);
  JsonObject *small = grid_find (list, "name", "hostname");
  grid_must (grid, "ash", "files", "get", json_object_get_string_member (small, "sha256"), NULL);

  set_wire (grid, "oak", 0.1, 0);
  set_wire (grid, "elm", 0, 1000);
  get = grid_spawn (grid, "ash", "get", "files", "get", sha256, NULL);
  grid_poll (is_coming, &transfer, GRID_TIMEOUT_MS, "a file on its way");
  g_assert_cmpstr (transfer.from, ==, "oak");
  set_wire (grid, "elm", 0, 0);
  g_assert_cmpint (grid_await_exit (get), ==, 0);
  g_free (transfer.from);
}

static void
test_five_sparse_gibibytes (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "oak", "truncate -s 5G /tmp/hole && echo end >> /tmp/hole", NULL),
      ==, 0);
  g_autoptr (GridResult) added = grid_call (grid, "oak", "files", "add", "/tmp/hole", NULL);
  g_autofree char *sha256 = g_strndup (added->out, 64);
  set_wire (grid, "elm", 8, 0);
  grid_must (grid, "elm", "files", "get", "--to", "/tmp/hole", sha256, NULL);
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
  g_test_add_func ("/large-files/movement-is-told", test_movement_is_told);
  g_test_add_func ("/large-files/sparse-output", test_sparse_output);
  g_test_add_func ("/large-files/host-without-room", test_host_without_room);
  g_test_add_func ("/large-files/submitter-without-room", test_submitter_without_room);
  g_test_add_func ("/large-files/sender-is-killed", test_sender_is_killed);
  g_test_add_func ("/large-files/a-trickle-is-passed-over", test_a_trickle_is_passed_over);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
