#include "tests/system/fixture/grid-fixture.h"

#include <signal.h>
#include <string.h>

/* Runs programs on other nodes and checks their results. */

#define N_INTEGERS 3000

static char *
own_program (void)
{
  return grid_built ("tests/system/system-mpi");
}

static void
test_tasks_are_exact (void)
{
  g_autoptr (Grid) grid = grid_start (4);

  grid_write_integers (grid, "oak", "numbers.txt", N_INTEGERS, 1);
  grid_must (grid, "oak", "run", "--nodes", "4", "--to", "/tmp/out", "taskadd", "--input",
             "/tmp/numbers.txt", NULL);
  grid_check_result (grid, "oak", "sum", "numbers.txt", "out/sum.txt");
  grid_must (grid, "oak", "run", "--nodes", "4", "--to", "/tmp/out", "taskmult", "--input",
             "/tmp/numbers.txt", NULL);
  grid_check_result (grid, "oak", "product", "numbers.txt", "out/product.txt");
  grid_await_no_job_processes (grid);
}

/* Runs two ranks per host. Arguments arrive unchanged and the input is in the working directory.
 * The log has stdout and stderr of every rank, and no messages from Open MPI. */
static void
test_own_program (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *program = own_program ();
  g_autofree char *report = NULL;
  g_autoptr (GridResult) run = NULL, log = NULL;

  for (guint i = 1; i <= 3; i++)
    grid_must (grid, grid_host (grid, i), "host", "set", "--slots", "2", NULL);
  grid_write (grid, "oak", "input.txt", "brought along\n");
  run = grid_call (grid, "oak", "run", "--nodes", "3", "--slots", "2", "--name", "mine", "--input",
                   "/tmp/input.txt=input.txt", "--to", "/tmp/out", program, "report", "two words",
                   "--nodes", "$HOME;`id`", NULL);
  g_assert_cmpint (run->status, ==, 0);
  report = grid_read (grid, "oak", "out/report.txt");
  g_assert_cmpstr (report, ==, "[two words][--nodes][$HOME;`id`] 21\nbrought along\n");
  log = grid_call (grid, "oak", "job", "log", "mine-1", NULL);
  g_assert_null (strstr (log->out, "plm:rsh"));
  for (guint rank = 0; rank < 6; rank++)
    {
      g_autofree char *out = g_strdup_printf ("out of rank %u of 6\n", rank);
      g_autofree char *err = g_strdup_printf ("err of rank %u of 6\n", rank);

      g_assert_nonnull (strstr (log->out, out));
      g_assert_nonnull (strstr (log->out, err));
      g_assert_nonnull (strstr (run->out, out));
      g_assert_nonnull (strstr (run->err, err));
    }
  grid_await_no_job_processes (grid);
}

/* nproc prints the value of OMP_NUM_THREADS, so it shows how many threads OpenMP would use. */
static void
test_environment (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autoptr (GridResult) threads = NULL, more_threads = NULL, words = NULL;

  threads = grid_call (grid, "oak", "run", "--nodes", "2", "/usr/bin/nproc", NULL);
  g_assert_cmpstr (threads->out, ==, "1\n1\n");
  more_threads = grid_call (grid, "oak", "run", "--nodes", "2", "--env", "OMP_NUM_THREADS=3",
                            "/usr/bin/nproc", NULL);
  g_assert_cmpstr (more_threads->out, ==, "3\n3\n");
  g_autoptr (GridResult) argument
      = grid_call (grid, "oak", "run", "--", "/bin/sh", "-c", "nproc", "-ntomp", "5", NULL);
  g_assert_cmpstr (argument->out, ==, "5\n");
  /* Each host has space for one rank of two slots, so the ranks must not share a host. */
  grid_must (grid, "oak", "host", "set", "--slots", "3", NULL);
  grid_must (grid, "elm", "host", "set", "--slots", "3", NULL);
  g_autoptr (GridResult) cpus
      = grid_call (grid, "oak", "run", "--wait", "-n", "2", "--cpus-per-rank", "2", "/bin/sh", "-c",
                   "echo $(nproc) $OMPI_COMM_WORLD_LOCAL_SIZE", NULL);
  g_assert_cmpstr (cpus->out, ==, "2 1\n2 1\n");
  /* Print a single line per rank, because lines from two ranks arrive in any order. */
  words = grid_call (grid, "oak", "run", "--nodes", "2", "--env", "WORDS=$HOME; a \"b\",c=\nd",
                     "--env", "NONE=", "--", "/bin/sh", "-c",
                     "echo \"$(printenv WORDS NONE | tr '\\n' '|')\"", NULL);
  g_assert_cmpstr (words->out, ==, "$HOME; a \"b\",c=|d||\n$HOME; a \"b\",c=|d||\n");
}

/* Runs @script in a shell on oak. In the script, $run runs a program on two hosts. */
static void
assert_script_passes (Grid *grid, const char *script)
{
  g_autofree char *whole
      = g_strdup_printf ("cd /tmp; run='infinity run -q --wait --nodes 2'; %s", script);

  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", whole, NULL), ==, 0);
}

/* Rank 0 receives all of standard input and other ranks receive none, both from a file and from
 * a pipe. */
static void
test_standard_input (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  assert_script_passes (grid, "head -c 300K /dev/urandom >big && "
                              "(sha256sum <big; sha256sum </dev/null) | sort >want");
  assert_script_passes (grid, "$run /usr/bin/sha256sum <big | sort | cmp - want");
  assert_script_passes (grid, "cat big | $run /usr/bin/sha256sum | sort | cmp - want");
  grid_await_no_job_processes (grid);
}

/* On its own, Open MPI would buffer all input, crash when the rank closes it, and often print a
 * warning when the rank exits while more input arrives. */
static void
test_unread_standard_input (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  assert_script_passes (grid, "(head -c 64M /dev/zero && touch fed) "
                              "| $run /bin/sh -c 'exec <&-; head -c 1M /dev/zero' >/dev/null "
                              "&& test ! -e fed");
  for (guint i = 0; i < 3; i++)
    assert_script_passes (grid,
                          "yes | $run /usr/bin/head -1 >said 2>&1 && test \"$(cat said)\" = y");
  grid_await_no_job_processes (grid);
}

/* Reading /proc/self/mem at offset 0 fails, which provides a read error. */
static void
test_broken_standard_input (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  assert_script_passes (
      grid, "exec </proc/self/mem; ! $run /bin/sh -c "
            "'[ $OMPI_COMM_WORLD_RANK = 1 ] || (cat; echo whole)' >said 2>&1 "
            "&& grep -q 'lost the connection for standard input' said && ! grep -q ^whole said");
  grid_await_no_job_processes (grid);
}

typedef struct
{
  Grid *grid;
  const char *host;
  const char *peer;
} Offer;

static gboolean
is_offered (gpointer data)
{
  Offer *offer = data;
  g_autoptr (JsonNode) peers = grid_json (offer->grid, offer->host, "peers", NULL);
  JsonObject *peer = grid_find (peers, "name", offer->peer);

  return json_array_get_length (json_object_get_array_member (peer, "offers")) == 1;
}

static void
test_an_installed_program (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  Offer offer = { grid, "oak", "elm" };
  g_autoptr (GridResult) run = NULL;

  grid_refused (grid, 125, "uname", "oak", "run", "--no-software", "uname", "-n", NULL);
  grid_must (grid, "elm", "host", "set", "--offers", "uname, no-such-program", NULL);
  grid_poll (is_offered, &offer, GRID_TIMEOUT_MS, "oak sees that elm offers uname");
  run = grid_call (grid, "oak", "run", "--json", "--no-software", "uname", "-s", NULL);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_nonnull (strstr (run->out, "\"elm\""));
  g_assert_nonnull (strstr (run->err, "Linux\n"));
}

static void
test_exit_status (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autofree char *program = own_program ();
  g_autoptr (JsonNode) job = NULL;

  grid_refused (grid, 3, "status 3", "oak", "run", "--nodes", "2", "--name", "three", program,
                "exit", "3", NULL);
  job = grid_job (grid, "oak", "three-1");
  g_assert_cmpstr (grid_text (job, "state"), ==, "failed");
  g_assert_cmpint (grid_number (job, "exit-status"), ==, 3);
}

static void
test_bad_data (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autofree char *sum = NULL;

  grid_write (grid, "oak", "numbers.txt", "1 2\n3 4\n5 six 7\n");
  grid_refused (grid, 65, "numbers.txt, line 3", "oak", "run", "--nodes", "2", "--to", "/tmp/out",
                "taskadd", "--input", "/tmp/numbers.txt", NULL);
  sum = grid_read (grid, "oak", "out/sum.txt");
  g_assert_null (sum);
  grid_refused (grid, 125, "/tmp/missing.txt", "oak", "run", "taskadd", "--input",
                "/tmp/missing.txt", NULL);
  grid_write (grid, "oak", "file", "");
  grid_refused (grid, 125, "output files to '/tmp/file/out'", "oak", "run", "--to", "/tmp/file/out",
                "taskadd", NULL);
  grid_await_no_job_processes (grid);
}

static void
test_single_node (void)
{
  g_autoptr (Grid) grid = grid_new (1);

  grid_must (grid, "oak", "run", "--to", "/tmp/out", "taskadd", "--generate", "1000",
             "--write-input", "numbers.txt", NULL);
  grid_check_result (grid, "oak", "sum", "out/numbers.txt", "out/sum.txt");
  grid_await_no_job_processes (grid);
}

static void
test_the_submitter_hosts_too (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autoptr (GridResult) run = NULL;

  grid_write_integers (grid, "elm", "numbers.txt", N_INTEGERS, 2);
  run = grid_call (grid, "elm", "run", "--json", "--nodes", "3", "--to", "/tmp/out", "taskmult",
                   "--input", "/tmp/numbers.txt", NULL);
  g_assert_cmpint (run->status, ==, 0);
  for (guint i = 1; i <= 3; i++)
    {
      g_autofree char *name = g_strdup_printf ("\"%s\"", grid_host (grid, i));
      g_assert_nonnull (strstr (run->out, name));
    }
  grid_check_result (grid, "elm", "product", "numbers.txt", "out/product.txt");
}

static void
test_two_jobs_at_once (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autoptr (InfLabProcess) add = NULL, mult = NULL;

  for (guint i = 1; i <= 3; i++)
    grid_must (grid, grid_host (grid, i), "host", "set", "--slots", "2", NULL);
  grid_write_integers (grid, "oak", "a.txt", N_INTEGERS, 3);
  grid_write_integers (grid, "elm", "b.txt", N_INTEGERS, 4);
  add = grid_spawn (grid, "oak", "add", "run", "--wait", "--nodes", "3", "--to", "/tmp/out",
                    "taskmult", "--input", "/tmp/a.txt", NULL);
  mult = grid_spawn (grid, "elm", "mult", "run", "--wait", "--nodes", "3", "--to", "/tmp/out",
                     "taskmult", "--input", "/tmp/b.txt", NULL);
  g_assert_cmpint (grid_await_exit (add), ==, 0);
  g_assert_cmpint (grid_await_exit (mult), ==, 0);
  grid_check_result (grid, "oak", "product", "a.txt", "out/product.txt");
  grid_check_result (grid, "elm", "product", "b.txt", "out/product.txt");
}

static void
add_tests (void)
{
  g_test_add_func ("/system/run/tasks-are-exact", test_tasks_are_exact);
  g_test_add_func ("/system/run/own-program", test_own_program);
  g_test_add_func ("/system/run/environment", test_environment);
  g_test_add_func ("/system/run/standard-input", test_standard_input);
  g_test_add_func ("/system/run/unread-standard-input", test_unread_standard_input);
  g_test_add_func ("/system/run/broken-standard-input", test_broken_standard_input);
  g_test_add_func ("/system/run/installed-program", test_an_installed_program);
  g_test_add_func ("/system/run/exit-status", test_exit_status);
  g_test_add_func ("/system/run/bad-data", test_bad_data);
  g_test_add_func ("/system/run/single-node", test_single_node);
  g_test_add_func ("/system/run/submitter-hosts", test_the_submitter_hosts_too);
  g_test_add_func ("/system/run/two-jobs", test_two_jobs_at_once);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
