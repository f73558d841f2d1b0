#include "tests/system/fixture/grid-checks.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <unistd.h>

/* Jobs survive a change of address on the submitter, oak, or on a host. */

#define LINES_PER_STEP 10

static Grid *grid;

static gboolean has_gap;

/* Replaces the address of @host. With @has_gap, it is offline until ash considers it dead. */
static void
move (const char *host)
{
  static guint n_moves;
  g_autofree char *script = g_strdup_printf (
      "ip -4 addr flush dev eth0 && ip addr add 10.99.0.%u/16 dev eth0", 100 + n_moves++);

  if (has_gap)
    g_assert_true (inf_lab_request_host (grid->lab, "cut", host, NULL, 0, NULL));
  g_assert_cmpint (lab_fixture_sh (grid->lab, host, script, NULL), ==, 0);
  if (!has_gap)
    return;
  grid_await_peer_state (grid, "ash", host, "dead");
  g_assert_true (inf_lab_request_host (grid->lab, "heal", host, NULL, 0, NULL));
}

static gboolean
has_printed (gpointer expected)
{
  g_autofree char *out = grid_read (grid, "oak", "echo.out");

  g_assert_true (g_str_has_prefix (expected, out));
  return g_str_equal (expected, out);
}

static void
type_lines (int fd, GString *typed, guint step)
{
  gsize start = typed->len;

  for (guint i = 0; i < LINES_PER_STEP; i++)
    g_string_append_printf (typed, "%u\n", step * LINES_PER_STEP + i);
  g_assert_cmpint (write (fd, typed->str + start, typed->len - start), ==, typed->len - start);
}

/* Moves each of @movers while numbered lines pass through @program, which must repeat them. */
static void
check_echo (const char *hosts, const char *program, const char *argument, const char *const *movers)
{
  g_autofree char *infinity = grid_built ("cli/infinity");
  const char *argv[] = { infinity, "run", "--host", hosts, program, argument, NULL };
  g_autofree char *out_path = grid_path (grid, "oak", "echo.out");
  g_autoptr (GString) typed = g_string_new (NULL);
  int in[2];

  g_assert_true (g_unix_open_pipe (in, FD_CLOEXEC, NULL));
  InfLabCommand command = {
    .argv = argv,
    .in_fd = in[0],
    .out_fd = open (out_path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644),
    .err_fd = STDERR_FILENO,
  };
  InfLabProcess *run = inf_lab_exec (grid->lab, "oak", &command, NULL);
  g_assert_nonnull (run);
  close (command.in_fd);
  close (command.out_fd);
  type_lines (in[1], typed, 0);
  grid_poll (has_printed, typed->str, GRID_TIMEOUT_MS, "the job repeats its input");
  for (guint i = 0; movers[i]; i++)
    {
      type_lines (in[1], typed, 2 * i + 1);
      move (movers[i]);
      g_test_timer_start ();
      type_lines (in[1], typed, 2 * i + 2);
      grid_poll (has_printed, typed->str, GRID_TIMEOUT_MS, "the job continues");
      g_test_message ("continued %.1f s after %s moved", g_test_timer_elapsed (), movers[i]);
    }
  close (in[1]);
  g_assert_cmpint (grid_await_exit (run), ==, 0);
  g_assert_true (has_printed (typed->str));
}

static void
test_one_host (void)
{
  check_echo ("elm", "cat", "-", (const char *[]){ "oak", "elm", NULL });
}

static void
test_offline_in_between (void)
{
  has_gap = TRUE;
  check_echo ("elm", "cat", "-", (const char *[]){ "oak", NULL });
  has_gap = FALSE;
}

static void
test_two_hosts (void)
{
  g_autofree char *program = grid_built ("tests/system/system-mpi");

  /* Only forwarded connections can move. */
  grid_must (grid, "elm", "host", "set", "--direct-sockets", "no", NULL);
  check_echo ("elm,ash", program, "echo", (const char *[]){ "ash", "elm", "oak", NULL });
}

static const char *awaited_text;

static gboolean
is_transferring (gpointer job)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  return g_str_has_prefix (grid_text (shown, "progress-text"), awaited_text);
}

static void
await_transfer (char *job, const char *text)
{
  awaited_text = text;
  grid_poll (is_transferring, job, GRID_TIMEOUT_MS, text);
}

static void
test_transfers (gconstpointer mover)
{
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak",
                                   "rm -rf /tmp/to && head -c 4M /dev/urandom >/tmp/large", NULL),
                   ==, 0);
  g_assert_true (inf_lab_request_host (grid->lab, "rate", "elm", NULL, 8, NULL));
  g_autofree char *job = grid_submit (grid, "oak", "--host", "elm", "--input", "/tmp/large", "--to",
                                      "/tmp/to", "sh", "-c", "(echo; cat /tmp/large) >copy", NULL);
  await_transfer (job, "files to elm");
  move (mover);
  await_transfer (job, "files from elm");
  move (mover);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "oak", "(echo; cat /tmp/large) | cmp - /tmp/to/copy", NULL), ==,
      0);
}

static void
add_tests (void)
{
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  g_test_add_func ("/address-change/one-host", test_one_host);
  g_test_add_func ("/address-change/two-hosts", test_two_hosts);
  g_test_add_data_func ("/address-change/transfers/submitter", "oak", test_transfers);
  g_test_add_data_func ("/address-change/transfers/host", "elm", test_transfers);
  g_test_add_func ("/address-change/offline-in-between", test_offline_in_between);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
