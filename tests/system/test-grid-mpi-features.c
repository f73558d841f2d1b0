#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Runs each family of mpi-features.c on oak and elm. On ash and fir, /dev/fuse is closed. With the
 * argument "trixie", all hosts run Debian 13, which has Open MPI 5. With "direct", the ranks use
 * direct sockets. */

#define SEPARATE_FOLDERS "The hosts have separate folders"
/* Ranks yield their core while they wait, so a job of one second can take 30 on a busy machine. */
#define TIME_LIMIT "90s"

static Grid *grid;
static char *debian_13; /* NULL for this machine's system */
static char *program;
static gboolean is_direct;

static gboolean
has_open_mpi_4 (void)
{
  g_autoptr (JsonNode) peers = grid_json (grid, "oak", "peers", NULL);
  JsonObject *elm = grid_find (peers, "name", "elm");

  return g_str_has_prefix (json_object_get_string_member (elm, "open-mpi"), "4.");
}

/* Every host has two slots. */
static void
assert_family_passes (const char *family, const char *hosts, guint n_ranks)
{
  g_autofree char *ranks = g_strdup_printf ("%u", n_ranks);
  g_autofree char *expected = g_strdup_printf ("%s: %u ranks on %d hosts\n", family, n_ranks,
                                               strchr (hosts, ',') && n_ranks > 1 ? 2 : 1);
  g_autoptr (GridResult) result
      = grid_call (grid, "oak", "run", "--host", hosts, "--slots", "2", "-n", ranks, "--time-limit",
                   TIME_LIMIT, "--name", family,
                   grid_has_shared_folder () ? "--" : "--separate-folders", program, family, NULL);

  g_assert_cmpint (result->status, ==, 0);
  g_assert_cmpstr (result->out, ==, expected);
  if (strchr (hosts, ','))
    {
      g_autoptr (JsonNode) shown = grid_job (grid, "oak", family);

      g_assert_true (g_pattern_match_simple (is_direct ? "direct sockets, encrypted" : "forwarded*",
                                             grid_text (shown, "network")));
    }
  /* An ordinary job has no discarded files. */
  g_assert_cmpstr (strstr (result->err, "Warning:"), ==, NULL);
  if (grid_has_shared_folder ())
    g_assert_null (strstr (result->err, SEPARATE_FOLDERS));
}

static void
test_family (gconstpointer family)
{
  assert_family_passes (family, "oak,elm", 4);
}

/* Between hosts, Open MPI 4.1 supports this only with RDMA hardware. */
static void
test_one_sided_with_threads (void)
{
  if (has_open_mpi_4 ())
    assert_family_passes ("one-sided-threads", "elm", 2);
  else
    test_family ("one-sided-threads");
}

/* Each host runs one parent and one child. */
static void
test_spawn (void)
{
  assert_family_passes ("spawn", "oak,elm", 2);
}

static void
test_io (void)
{
  if (!grid_skip_without_shared_folder ())
    test_family ("io");
}

/* Open MPI removes its session files unless it is killed. Rank 3 waits until they exist, and leaves
 * files whose names start like theirs. */
static void
test_session_files_are_not_reported (void)
{
  grid_write (grid, "oak", "abort.sh",
              "[ $OMPI_COMM_WORLD_RANK = 3 ] || exec \"$1\" threads\n"
              "until ls /dev/shm | grep -q segment; do sleep 0.05; done\n"
              "for file in /dev/shm/*; do echo >$file.left; done\n"
              "touch /tmp/empty; echo >/tmp/.hidden; echo >/tmp/own; exit 7\n");
  g_autoptr (GridResult) result
      = grid_call (grid, "oak", "run", "--host", "oak,elm", "--slots", "2", "--time-limit",
                   TIME_LIMIT, "--separate-folders", "-i", program, "-i", "/tmp/abort.sh",
                   "/bin/sh", "/tmp/abort.sh", program, NULL);

  g_assert_cmpint (result->status, ==, 7);
  g_assert_nonnull (strstr (result->err, "discarded: /tmp/own.\n"));
}

static gboolean
reports_separate_folders (const char *hosts, const char *command, const char *argument)
{
  g_autoptr (GridResult) result
      = grid_call (grid, "ash", "submit", "--host", hosts, command, argument, NULL);

  g_assert_cmpint (result->status, ==, 0);
  g_assert_cmpint (grid_wait (grid, "ash", g_strstrip (result->out)), ==, 0);
  return strstr (result->err, SEPARATE_FOLDERS) != NULL;
}

static void
test_plan_reports_separate_folders (void)
{
  g_assert_true (reports_separate_folders ("ash,fir", "/bin/echo", "hello"));
  g_assert_false (reports_separate_folders ("fir", "/bin/echo", "hello"));
}

static void
test_io_is_refused_without_fuse (void)
{
  grid_refused (grid, 125, "/dev/fuse", "ash", "run", "--host", "ash,fir", "--time-limit", "30s",
                program, "io", NULL);
  grid_must (grid, "ash", "run", "--host", "fir", "--slots", "2", program, "io", NULL);
}

static void
test_io_fails_in_separate_folders (void)
{
  g_autoptr (GridResult) result
      = grid_call (grid, "ash", "run", "--host", "ash,fir", "--separate-folders", "--time-limit",
                   "30s", program, "io", NULL);

  g_assert_nonnull (strstr (result->err, SEPARATE_FOLDERS));
  /* Open MPI exits with the error class: MPI_ERR_IO or MPI_ERR_NO_SUCH_FILE. */
  g_assert_true (result->status == 35 || result->status == 42);
}

static void
start_grid (void)
{
  const char *close_fuse = "install -m 600 /dev/null /run/fuse && { [ ! -e /dev/fuse ] || "
                           "mount --bind /run/fuse /dev/fuse; }";

  grid = grid_new (4);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", close_fuse, NULL), ==, 0);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "fir", close_fuse, NULL), ==, 0);
  for (guint i = 1; debian_13 && i <= grid->n_members; i++)
    grid_set_system (grid, grid_host (grid, i), debian_13);
  grid_create (grid, NULL);
  for (guint i = 2; i <= grid->n_members; i++)
    grid_join (grid, grid_host (grid, i));
  grid_await_agreement (grid);
  for (guint i = 1; i <= grid->n_members; i++)
    grid_set (grid, grid_host (grid, i), "--slots", "2", "slots-total", 2);
  if (!is_direct)
    grid_must (grid, "elm", "host", "set", "--direct-sockets", "no", NULL);
}

static void
add_tests (void)
{
  static const char *const families[] = {
    "one-sided",           "shared-windows", "nonblocking-collectives", "neighborhood-collectives",
    "persistent-requests", "threads"
  };

  program = grid_built ("tests/system/mpi-features");
  start_grid ();
  for (guint i = 0; i < G_N_ELEMENTS (families); i++)
    {
      g_autofree char *path = g_strconcat ("/mpi-features/", families[i], NULL);
      g_test_add_data_func (path, families[i], test_family);
    }
  g_test_add_func ("/mpi-features/one-sided-with-threads", test_one_sided_with_threads);
  g_test_add_func ("/mpi-features/spawn", test_spawn);
  g_test_add_func ("/mpi-features/io", test_io);
  if (is_direct)
    return;
  g_test_add_func ("/mpi-features/session-files", test_session_files_are_not_reported);
  g_test_add_func ("/separate-folders/plan-reports-them", test_plan_reports_separate_folders);
  g_test_add_func ("/separate-folders/io-is-refused", test_io_is_refused_without_fuse);
  g_test_add_func ("/separate-folders/io-fails", test_io_fails_in_separate_folders);
}

int
main (int argc, char **argv)
{
  int status = 0;

  is_direct = g_strv_contains ((const char *const *)argv, "direct");
  if (g_strv_contains ((const char *const *)argv, "trixie"))
    debian_13 = g_build_filename (g_get_user_cache_dir (), "infinity", "tree-trixie", NULL);
  if (debian_13 && !g_file_test (debian_13, G_FILE_TEST_IS_DIR))
    g_print ("1..0 # SKIP Debian 13 is missing; run tests/lab/vm/tree.sh trixie\n");
  else
    status = grid_fixture_main (argc, argv, add_tests);
  g_clear_pointer (&grid, grid_free);
  g_free (debian_13);
  g_free (program);
  return status;
}
