#include "tests/system/fixture/grid-checks.h"

#include "tests/lab/tests/lab-fixture.h"

#include <glib/gstdio.h>
#include <string.h>

/* Adding files and downloading them by hash, between the nodes of a lab. */

#define UNKNOWN_HASH "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
#define N_NUMBERS 200000

/* Shares a new file on oak and returns its hash, which the caller frees. */
static char *
share (Grid *grid)
{
  g_autoptr (GridResult) result = NULL;

  grid_write_integers (grid, "oak", "numbers.txt", N_NUMBERS, 7);
  result = grid_call (grid, "oak", "files", "add", "/tmp/numbers.txt", NULL);
  g_assert_cmpint (result->status, ==, 0);
  g_assert_cmpuint (strlen (result->out), >, 64);
  return g_strndup (result->out, 64);
}

static void
assert_is_the_file (Grid *grid, const char *host, const char *name)
{
  g_autofree char *sent = grid_read (grid, "oak", "numbers.txt");
  g_autofree char *got = grid_read (grid, host, name);

  g_assert_nonnull (sent);
  g_assert_cmpstr (got, ==, sent);
}

static void
assert_listed (Grid *grid, const char *host, const char *sha256, gboolean is_listed)
{
  g_autoptr (JsonNode) list = grid_json (grid, host, "files", "list", NULL);
  JsonObject *file = grid_find (list, "sha256", sha256);

  g_assert_true ((file != NULL) == is_listed);
  if (file)
    {
      g_assert_true (json_object_get_boolean_member (file, "shared"));
      g_assert_cmpstr (json_object_get_string_member (file, "name"), ==, "numbers.txt");
    }
}

static void
test_download (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *sha256 = share (grid);

  grid_must (grid, "elm", "files", "get", "--to", "/tmp/got.txt", sha256, NULL);
  assert_is_the_file (grid, "elm", "got.txt");
  assert_listed (grid, "elm", sha256, TRUE);
  grid_refused (grid, 1, "exists", "elm", "files", "get", "--to", "/tmp/got.txt", sha256, NULL);

  /* A node that has downloaded the file serves it to others. */
  grid_must (grid, "oak", "files", "remove", "numbers.txt", NULL);
  grid_must (grid, "ash", "files", "get", "--to", "/tmp/got.txt", sha256, NULL);
  assert_is_the_file (grid, "ash", "got.txt");
  grid_must (grid, "elm", "files", "remove", "numbers.txt", NULL);
  grid_must (grid, "ash", "files", "remove", "numbers.txt", NULL);
  grid_refused (grid, 1, "no connected peer", "elm", "files", "get", sha256, NULL);
}

static void
test_unknown_hash (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autofree char *sha256 = share (grid);

  grid_refused (grid, 1, "no connected peer", "elm", "files", "get", UNKNOWN_HASH, NULL);
  grid_refused (grid, 1, "no connected node shares", "elm", "files", "get", "ba7816", NULL);
  assert_listed (grid, "elm", sha256, FALSE);
}

/* Corrupts the object on the host's disk without changing its size. */
static void
damage (Grid *grid, const char *host, const char *sha256)
{
  g_autofree char *script
      = g_strdup_printf ("f=$INFINITY_HOME/objects/%.2s/%s && chmod 600 $f && "
                         "printf X | dd of=$f bs=1 count=1 conv=notrunc 2>/dev/null",
                         sha256, sha256 + 2);

  g_assert_cmpint (lab_fixture_sh (grid->lab, host, script, NULL), ==, 0);
}

static void
test_corrupt_copy_is_rejected (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *sha256 = share (grid);

  grid_must (grid, "ash", "files", "get", sha256, NULL);
  damage (grid, "oak", sha256);
  /* The intact copy must win, whichever node is tried first. */
  grid_must (grid, "elm", "files", "get", "--to", "/tmp/got.txt", sha256, NULL);
  assert_is_the_file (grid, "elm", "got.txt");
  grid_must (grid, "elm", "files", "remove", "numbers.txt", NULL);
  damage (grid, "ash", sha256);
  grid_refused (grid, 1, "checksum mismatch", "elm", "files", "get", sha256, NULL);
  assert_listed (grid, "elm", sha256, FALSE);
}

static gboolean
is_fetching (gpointer data)
{
  g_autoptr (JsonNode) list = grid_json (data, "elm", "files", "transfers", NULL);
  JsonObject *transfer = grid_find (list, "state", "fetching");

  return transfer != NULL;
}

/* At this rate, the transfer would take minutes. */
static void
test_cancel_transfer (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autofree char *sha256 = share (grid);
  g_autoptr (InfLabProcess) get = NULL;

  grid_must (grid, "oak", "host", "set", "--upload-rate", "8K", NULL);
  get = grid_spawn (grid, "elm", "get", "files", "get", sha256, NULL);
  grid_poll (is_fetching, grid, GRID_TIMEOUT_MS, "the transfer has started");
  grid_must (grid, "elm", "files", "cancel", "1", NULL);
  g_assert_cmpint (grid_await_exit (get), ==, 1);
  g_autoptr (JsonNode) list = grid_json (grid, "elm", "files", "transfers", NULL);
  g_assert_nonnull (grid_find (list, "state", "cancelled"));
  assert_listed (grid, "elm", sha256, FALSE);
}

/* Cleaning up a job or a lease must not remove files that the owners have added. */
static void
test_job_cleanup_keeps_added_files (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autofree char *sha256 = share (grid);

  grid_must (grid, "elm", "files", "get", sha256, NULL);
  grid_must (grid, "oak", "run", "--nodes", "2", "--to", "/tmp/out", "taskadd", "--input",
             "/tmp/numbers.txt", NULL);
  grid_check_result (grid, "oak", "sum", "numbers.txt", "out/sum.txt");
  assert_listed (grid, "oak", sha256, TRUE);
  assert_listed (grid, "elm", sha256, TRUE);
  g_autoptr (JsonNode) list = grid_json (grid, "elm", "files", "list", NULL);
  /* The files that the job brought along are removed. */
  g_assert_cmpuint (json_array_get_length (json_node_get_array (list)), ==, 1);
}

static void
add_tests (void)
{
  g_test_add_func ("/system/files/download", test_download);
  g_test_add_func ("/system/files/unknown-hash", test_unknown_hash);
  g_test_add_func ("/system/files/corrupt-copy-is-rejected", test_corrupt_copy_is_rejected);
  g_test_add_func ("/system/files/cancel-transfer", test_cancel_transfer);
  g_test_add_func ("/system/files/job-cleanup-keeps-added-files",
                   test_job_cleanup_keeps_added_files);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
