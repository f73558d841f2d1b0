#include "tests/system/fixture/grid-checks.h"

#include <glib/gstdio.h>
#include <string.h>

/* Injects one fault in each state of a job that oak runs on elm. The job must finish with the
 * right result, all accounts must balance, and nothing may be left behind. */

static const char *const states[] = { "queued",    "planning", "leasing",    "staging",  "checking",
                                      "launching", "running",  "collecting", "settling", "saving" };

static Grid *grid;
static char job[32];
static InfLabProcess *submitting;

static void
start_nodes (void)
{
  grid_start_node_with (grid, "oak", "grid-halt.so", "");
  grid_must (grid, "elm", "daemon", "start", NULL);
}

static gboolean
is_halted (gpointer unused)
{
  g_autofree char *state = grid_read (grid, "oak", "halted");

  return state != NULL;
}

static void
halt_in (const char *state, gboolean is_alone)
{
  /* The first command gets mpiexec, because it names a program that links MPI. */
  static const char *const commands[][3] = { { "/bin/sh", "-c", "cp numbers copy || ! ompi_info" },
                                             { "/bin/dd", "if=numbers", "of=copy" } };
  const char *const *command = commands[is_alone];
  static guint n_jobs;

  g_snprintf (job, sizeof job, "walk-%u", ++n_jobs);
  grid_write_integers (grid, "oak", "numbers", 1000, n_jobs);
  if (g_str_equal (state, "queued"))
    grid_set_hosting (grid, "elm", FALSE);
  else
    grid_write (grid, "oak", "halt-at", state);
  submitting = grid_spawn (grid, "oak", "submit", "submit", "--name", "walk", "--retries", "10",
                           "--input", "/tmp/numbers=numbers", "--to", "/tmp/out", "--force",
                           command[0], command[1], command[2], NULL);
  if (!g_str_equal (state, "queued"))
    {
      grid_poll (is_halted, NULL, GRID_TIMEOUT_MS, state);
      return;
    }
  g_assert_cmpint (grid_await_exit (submitting), ==, 0);
  grid_await_state (grid, "oak", job, state);
}

static void
resume (void)
{
  g_autofree char *path = grid_path (grid, "oak", "halted");

  g_unlink (path);
}

static void
expect_no_logged_error (const char *host)
{
  g_autofree char *report = NULL;

  lab_fixture_sh (grid->lab, host,
                  "grep -av 'disk is full' $INFINITY_HOME/daemon.log | "
                  "grep -aE -A 60 'CRITICAL'",
                  &report);
  g_assert_cmpstr (report, ==, "");
}

static void
expect_done (void)
{
  start_nodes ();
  grid_must (grid, "elm", "host", "start", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_must (grid, "oak", "results", "--verify", job, NULL);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", "cmp /tmp/numbers /tmp/out/copy", NULL), ==,
                   0);
  grid_await_clean (grid);
  expect_no_logged_error ("oak");
  expect_no_logged_error ("elm");
  g_clear_pointer (&submitting, inf_lab_process_free);
}

static void
kill_node (const char *host)
{
  grid_signal_node (grid, host, SIGKILL);
  grid_await_node_gone (grid, host);
}

static void
kill_submitter (void)
{
  kill_node ("oak");
}

static void
kill_host (void)
{
  kill_node ("elm");
}

static void
kill_both (void)
{
  kill_node ("oak");
  kill_node ("elm");
}

static void
stop_submitter (void)
{
  grid_signal_node (grid, "oak", SIGTERM);
  resume ();
  grid_await_node_gone (grid, "oak");
}

static void
disconnect_host (void)
{
  g_autoptr (InfLabProcess) process
      = grid_spawn (grid, "elm", "disconnect", "disconnect", "--stop", NULL);

  resume ();
  g_assert_cmpint (grid_await_exit (process), ==, 0);
  grid_must (grid, "elm", "connect", NULL);
}

/* oak must be running to process the disconnect command. elm is frozen meanwhile, so that a job
 * that needs it stays in its state. */
static gboolean
is_disconnecting (gpointer unused)
{
  g_autoptr (JsonNode) status = grid_json (grid, "oak", "status", NULL);

  return !g_str_equal (grid_text (status, "connection"), "connected");
}

static void
disconnect_submitter (void)
{
  grid_signal_node (grid, "elm", SIGSTOP);
  g_autoptr (InfLabProcess) process
      = grid_spawn (grid, "oak", "disconnect", "disconnect", "--stop", NULL);
  resume ();
  grid_poll (is_disconnecting, NULL, GRID_TIMEOUT_MS, "oak disconnects");
  grid_signal_node (grid, "elm", SIGCONT);
  g_assert_cmpint (grid_await_exit (process), ==, 0);
  grid_must (grid, "oak", "connect", NULL);
}

static gboolean
has_hit_full_disk (gpointer unused)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  return strstr ("done failed", grid_text (shown, "state")) || grid_number (shown, "attempt") > 1
         || strstr (grid_text (shown, "unusable-hosts"), "elm: refused")
         || strstr (grid_text (shown, "progress-text"), "disk");
}

static void
fill_disk_of (const char *host)
{
  grid_set_disk_full (grid, host, TRUE);
  resume ();
  grid_poll (has_hit_full_disk, NULL, GRID_TIMEOUT_MS, "the job hits the full disk");
  grid_set_disk_full (grid, host, FALSE);
}

static void
fill_hosts_disk (void)
{
  fill_disk_of ("elm");
}

static void
fill_submitters_disk (void)
{
  fill_disk_of ("oak");
  grid_wait (grid, "oak", job);
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  g_assert_cmpint (grid_number (shown, "attempt"), ==, 1);
  if (*grid_text (shown, "save-error"))
    grid_must (grid, "oak", "job", "retry", job, NULL);
}

static const struct
{
  const char *name;
  void (*inject) (void);
  gboolean is_slow;
  const char *states; /* NULL for all states */
  gboolean is_alone;  /* the program runs without mpiexec */
} faults[] = {
  { "submitter-killed", kill_submitter, FALSE },
  { "submitter-disconnected", disconnect_submitter, FALSE },
  { "submitter-stopped", stop_submitter, TRUE },
  { "host-killed", kill_host, TRUE },
  { "host-disconnected", disconnect_host, TRUE },
  { "both-killed", kill_both, TRUE },
  { "submitter-full", fill_submitters_disk, TRUE,
    "leasing staging running collecting settling saving" },
  { "host-full", fill_hosts_disk, TRUE, "staging launching running collecting saving" },
  { "lone-submitter-disconnected", disconnect_submitter, TRUE, "checking launching running", TRUE },
  { "lone-host-killed", kill_host, TRUE, "checking launching running", TRUE },
};

static void
test_fault (gconstpointer data)
{
  guint number = GPOINTER_TO_UINT (data);
  const char *state = states[number % G_N_ELEMENTS (states)];
  void (*inject) (void) = faults[number / G_N_ELEMENTS (states)].inject;

  halt_in (state, faults[number / G_N_ELEMENTS (states)].is_alone);
  inject ();
  resume ();
  expect_done ();
  /* A program that has finished is neither run nor paid for again. */
  if ((inject == kill_submitter || inject == stop_submitter)
      && strstr ("collecting settling saving", state))
    {
      g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
      g_assert_cmpint (grid_number (shown, "attempt"), ==, 1);
    }
}

static void
add_tests (void)
{
  grid = grid_start (2);
  grid_set_hosting (grid, "oak", FALSE);
  grid_shrink_disk (grid, "oak");
  grid_shrink_disk (grid, "elm");
  start_nodes ();
  for (guint i = 0; i < G_N_ELEMENTS (faults); i++)
    for (guint k = 0; k < G_N_ELEMENTS (states); k++)
      {
        g_autofree char *path = g_strdup_printf ("/killed/%s/%s", faults[i].name, states[k]);

        if (faults[i].is_slow == g_test_slow ()
            && (!faults[i].states || strstr (faults[i].states, states[k])))
          g_test_add_data_func (path, GUINT_TO_POINTER (i * G_N_ELEMENTS (states) + k), test_fault);
      }
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
