#include "tests/system/fixture/grid-fixture.h"

#include <string.h>
#include <unistd.h>

/* Job results: they are complete and verifiable, and tampering is detected. */

#define REPORT "[word] 3\nbrought along\n"

/* Starts a grid of two nodes in which oak has the result mine-1, containing report.txt. */
static Grid *
start_with_a_result (void)
{
  Grid *grid = grid_start (2);
  g_autofree char *program = grid_built ("tests/system/system-mpi");

  grid_write (grid, "oak", "input.txt", "brought along\n");
  grid_must (grid, "oak", "run", "--name", "mine", "--nodes", "2", "--input",
             "/tmp/input.txt=input.txt", program, "report", "word", NULL);
  return grid;
}

static char *
result_path (Grid *grid, const char *name)
{
  g_autofree char *home = inf_lab_dup_infinity_home (grid->lab, "oak");

  return g_build_filename (home, "results", "mine-1", name, NULL);
}

static void
change (Grid *grid, const char *name, const char *text)
{
  g_autofree char *path = result_path (grid, name);
  g_autoptr (GError) error = NULL;

  g_file_set_contents (path, text, -1, &error);
  g_assert_no_error (error);
}

static void
verify (Grid *grid, int status, const char *state)
{
  g_autoptr (GridResult) result
      = grid_call (grid, "oak", "results", "--verify", "--json", "mine-1", NULL);
  g_autoptr (GError) error = NULL;
  g_autoptr (JsonNode) outputs = json_from_string (result->out, &error);
  JsonObject *report;

  g_assert_no_error (error);
  g_assert_cmpint (result->status, ==, status);
  report = grid_find (outputs, "name", "report.txt");
  g_assert_nonnull (report);
  g_assert_cmpstr (json_object_get_string_member (report, "state"), ==, state);
}

static void
test_manifest (void)
{
  g_autoptr (Grid) grid = start_with_a_result ();
  g_autoptr (JsonNode) result = grid_json (grid, "oak", "results", "mine-1", NULL);
  JsonObject *object = json_node_get_object (result);
  JsonObject *report = grid_find (json_object_get_member (object, "outputs"), "name", "report.txt");
  g_autofree char *sha256 = g_compute_checksum_for_string (G_CHECKSUM_SHA256, REPORT, -1);

  g_assert_true (json_object_get_boolean_member (object, "complete"));
  g_assert_nonnull (report);
  g_assert_cmpint (json_object_get_int_member (report, "size-bytes"), ==, strlen (REPORT));
  g_assert_cmpstr (json_object_get_string_member (report, "sha256"), ==, sha256);
  verify (grid, 0, "verified");
  /* The manifest can be checked with standard tools. */
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "oak",
                      "cd $INFINITY_HOME/results/mine-1 && sha256sum -c manifest.sha256", NULL),
      ==, 0);
}

static void
test_changed_output (void)
{
  g_autoptr (Grid) grid = start_with_a_result ();
  g_autofree char *path = result_path (grid, "report.txt");

  change (grid, "report.txt", "[word] 4\nbrought along\n");
  verify (grid, 1, "changed");
  grid_refused (grid, 1, "missing or modified", "oak", "results", "--verify", "mine-1", NULL);
  change (grid, "report.txt", REPORT);
  verify (grid, 0, "verified");
  g_assert_cmpint (unlink (path), ==, 0);
  verify (grid, 1, "missing");
}

static void
test_a_changed_manifest_is_refused (void)
{
  g_autoptr (Grid) grid = start_with_a_result ();
  g_autofree char *path = result_path (grid, "manifest.json");
  g_autofree char *text = NULL;
  g_autoptr (GString) changed = NULL;

  g_assert_true (g_file_get_contents (path, &text, NULL, NULL));
  changed = g_string_new (text);
  g_assert_cmpuint (g_string_replace (changed, "report.txt", "retort.txt", 0), >, 0);
  change (grid, "manifest.json", changed->str);
  grid_refused (grid, 1, "manifest", "oak", "results", "--verify", "mine-1", NULL);
}

static void
test_export (void)
{
  g_autoptr (Grid) grid = start_with_a_result ();
  g_autofree char *report = NULL, *changed = NULL;

  grid_must (grid, "oak", "results", "--to", "/tmp/new/dir", "mine-1", NULL);
  report = grid_read (grid, "oak", "new/dir/report.txt");
  g_assert_cmpstr (report, ==, REPORT);
  grid_write (grid, "oak", "new/dir/report.txt", "mine");
  grid_refused (grid, 125, "report.txt", "oak", "results", "--to", "/tmp/new/dir", "mine-1", NULL);
  change (grid, "report.txt", "forged");
  grid_refused (grid, 1, "report.txt", "oak", "results", "--to", "/tmp/other", "mine-1", NULL);
  changed = grid_read (grid, "oak", "other/report.txt");
  g_assert_null (changed);
}

static void
add_tests (void)
{
  g_test_add_func ("/system/verify/manifest", test_manifest);
  g_test_add_func ("/system/verify/changed-output", test_changed_output);
  g_test_add_func ("/system/verify/changed-manifest", test_a_changed_manifest_is_refused);
  g_test_add_func ("/system/verify/export", test_export);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
