#include "tests/system/fixture/grid-views.h"

#include "tests/lab/tests/lab-fixture.h"

#include <string.h>

/* File search across the grid. Tests of supernodes block the path between the searching node and
 * the sharing node, so that the result cannot come from a direct query. */

#define FOUND_WITHIN_MS 10000
#define GONE_WITHIN_MS 5000

typedef struct
{
  Grid *grid;
  const char *host;
  const char *term;
  const char *peer;
} Query;

static gboolean
is_found (gpointer data)
{
  const Query *query = data;
  g_autoptr (JsonNode) found
      = grid_json (query->grid, query->host, "files", "search", query->term, NULL);

  return grid_find (found, "peer-name", query->peer) != NULL;
}

static gboolean
is_not_found (gpointer data)
{
  return !is_found (data);
}

static void
await_found (Grid *grid, const char *host, const char *term, const char *peer)
{
  Query query = { grid, host, term, peer };

  grid_poll (is_found, &query, FOUND_WITHIN_MS, "the shared file is found");
}

static void
await_gone (Grid *grid, const char *host, const char *term, const char *peer)
{
  Query query = { grid, host, term, peer };

  grid_poll (is_not_found, &query, GONE_WITHIN_MS, "the file is no longer found");
}

/* Shares a small file as @name on @host and returns its hash, which the caller frees. */
static char *
share (Grid *grid, const char *host, const char *name)
{
  g_autofree char *path = g_build_filename ("/tmp", name, NULL);

  grid_write (grid, host, name, name);
  g_autoptr (GridResult) result = grid_call (grid, host, "files", "add", path, NULL);
  g_assert_cmpint (result->status, ==, 0);
  return g_strndup (result->out, 64);
}

static void
set_cut (Grid *grid, const char *one, const char *other, gboolean is_cut)
{
  const char *verb = is_cut ? "block" : "unblock";
  g_autoptr (GError) error = NULL;

  inf_lab_request_host (grid->lab, verb, one, other, 0, &error);
  g_assert_no_error (error);
  inf_lab_request_host (grid->lab, verb, other, one, 0, &error);
  g_assert_no_error (error);
}

/* Starts a grid in which only oak and elm are supernodes. */
static Grid *
start_with_supernodes (guint n_hosts)
{
  Grid *grid = grid_start (n_hosts);

  for (guint i = 1; i <= n_hosts; i++)
    grid_must (grid, grid_host (grid, i), "host", "set", "--supernode", i <= 2 ? "yes" : "no",
               NULL);
  return grid;
}

/* ash cannot reach elm, so it registers with oak. elm must get the entry from oak. */
static void
test_through_another_supernode (void)
{
  g_autoptr (Grid) grid = start_with_supernodes (4);

  set_cut (grid, "elm", "ash", TRUE);
  g_autofree char *sha256 = share (grid, "ash", "numbers.txt");
  g_autofree char *prefix = g_strndup (sha256, 10);
  await_found (grid, "elm", sha256, "ash");
  await_found (grid, "elm", prefix, "ash");
  await_found (grid, "elm", "numb", "ash");
  grid_must (grid, "fir", "files", "get", "--to", "/tmp/got.txt", "numbers.txt", NULL);
  g_autofree char *got = grid_read (grid, "fir", "got.txt");
  g_assert_cmpstr (got, ==, "numbers.txt");
  grid_refused (grid, 1, "did you mean 'numbers.txt'", "fir", "files", "get", "Numb", NULL);
}

static void
test_a_supernode_dies (void)
{
  g_autoptr (Grid) grid = start_with_supernodes (4);
  g_autoptr (GError) error = NULL;

  /* Force ash to register with elm. */
  set_cut (grid, "fir", "ash", TRUE);
  set_cut (grid, "oak", "ash", TRUE);
  g_autofree char *sha256 = share (grid, "ash", "numbers.txt");
  await_found (grid, "fir", sha256, "ash");
  set_cut (grid, "oak", "ash", FALSE);
  inf_lab_request_host (grid->lab, "kill", "elm", NULL, 0, &error);
  g_assert_no_error (error);
  grid_await_peer_state (grid, "fir", "elm", "dead");
  await_found (grid, "fir", sha256, "ash");
}

static void
test_a_member_dies (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *sha256 = share (grid, "ash", "numbers.txt");
  g_autoptr (GError) error = NULL;

  await_found (grid, "oak", sha256, "ash");
  await_found (grid, "elm", sha256, "ash");
  inf_lab_request_host (grid->lab, "kill", "ash", NULL, 0, &error);
  g_assert_no_error (error);
  grid_await_peer_state (grid, "oak", "ash", "dead");
  await_gone (grid, "oak", sha256, "ash");
  await_gone (grid, "elm", sha256, "ash");
}

static void
set_split (Grid *grid, gboolean is_split)
{
  set_cut (grid, "oak", "ash", is_split);
  set_cut (grid, "oak", "fir", is_split);
  set_cut (grid, "elm", "ash", is_split);
  set_cut (grid, "elm", "fir", is_split);
}

static void
test_partition (void)
{
  g_autoptr (Grid) grid = grid_start (4);
  g_autofree char *left = share (grid, "elm", "left.txt");
  g_autofree char *right = share (grid, "fir", "right.txt");

  await_found (grid, "oak", right, "fir");
  await_found (grid, "ash", left, "elm");
  set_split (grid, TRUE);
  grid_await_views (grid, "oak elm", "ash fir", "dead", GRID_TIMEOUT_MS);
  grid_await_views (grid, "ash fir", "oak elm", "dead", GRID_TIMEOUT_MS);
  await_gone (grid, "oak", right, "fir");
  await_gone (grid, "ash", left, "elm");
  await_found (grid, "oak", left, "elm");
  await_found (grid, "ash", right, "fir");
  set_split (grid, FALSE);
  grid_await_views (grid, "oak elm ash fir", "oak elm ash fir", "alive", GRID_TIMEOUT_MS);
  await_found (grid, "oak", right, "fir");
  await_found (grid, "ash", left, "elm");
}

/* Job inputs are in the object store, but other nodes cannot find or download them. */
static void
test_only_shared_files (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *program = grid_built ("tests/system/system-mpi");

  /* Keep the job off elm, so that the searching node has no copy. */
  grid_write (grid, "oak", "secret.txt", "secret");
  g_autofree char *job = grid_submit (grid, "oak", "--nodes", "2", "--host", "oak,ash", "--input",
                                      "/tmp/secret.txt", program, "hang", NULL);
  grid_await_state (grid, "oak", job, "running");
  g_autoptr (JsonNode) files = grid_json (grid, "oak", "files", "list", NULL);
  const char *sha256 = NULL;
  for (guint i = 0; i < json_array_get_length (json_node_get_array (files)); i++)
    {
      sha256 = json_object_get_string_member (
          json_array_get_object_element (json_node_get_array (files), i), "sha256");
      Query query = { grid, "elm", sha256, "oak" };
      g_assert_false (is_found (&query));
      grid_refused (grid, 1, "no connected peer", "elm", "files", "get", sha256, NULL);
    }
  g_assert_nonnull (sha256);
  grid_must (grid, "oak", "job", "cancel", job, NULL);

  g_autofree char *shared = share (grid, "oak", "public.txt");
  await_found (grid, "elm", shared, "oak");
  grid_must (grid, "oak", "files", "remove", "public.txt", NULL);
  await_gone (grid, "elm", shared, "oak");
}

/* Files with very long names or escape sequences can be found, and escapes are never printed. */
static void
test_unusual_names (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autofree char *long_name = g_strnfill (240, 'x');
  g_autofree char *long_hash = share (grid, "oak", long_name);
  g_autofree char *hash = NULL;

  await_found (grid, "elm", long_name, "oak");
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "oak", "echo 1 >\"$(printf '/tmp/a\\n\\033[31mb')\"", NULL), ==,
      0);
  g_autoptr (GridResult) result
      = grid_call (grid, "oak", "files", "add", "/tmp/a\n\033[31mb", NULL);
  g_assert_cmpint (result->status, ==, 0);
  hash = g_strndup (result->out, 64);
  await_found (grid, "elm", hash, "oak");
  g_autoptr (GridResult) listing = grid_call (grid, "elm", "files", "search", hash, NULL);
  g_assert_null (strchr (listing->out, '\033'));
}

static void
add_tests (void)
{
  g_test_add_func ("/system/search/through-another-supernode", test_through_another_supernode);
  g_test_add_func ("/system/search/supernode-dies", test_a_supernode_dies);
  g_test_add_func ("/system/search/member-dies", test_a_member_dies);
  g_test_add_func ("/system/search/partition", test_partition);
  g_test_add_func ("/system/search/only-shared-files", test_only_shared_files);
  g_test_add_func ("/system/search/unusual-names", test_unusual_names);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
