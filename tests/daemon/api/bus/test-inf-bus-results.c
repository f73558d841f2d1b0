#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "tests/daemon/node-fixture.h"
#include "tests/results/result-builder.h"

#include <glib/gstdio.h>
#include <string.h>
#include <unistd.h>

/* Tests Results1 on a node with one handmade result. */

static void
make_result (NodeFixture *fixture, const char *name)
{
  InfResults *results = inf_node_get_storage (fixture->node)->results;
  g_autoptr (InfResultManifest) manifest
      = inf_result_manifest_new ("abcdefgh", name, "done", "taskadd");
  g_autoptr (ResultBuilder) builder = result_builder_new (results, manifest, NULL);
  g_autoptr (GError) error = NULL;
  InfResultManifestHost *oak
      = inf_result_manifest_add_host (manifest, &(InfPeerId){ { 1 } }, "oak");

  g_assert_nonnull (builder);
  for (guint i = 0; i < 2; i++)
    {
      const char *text = i ? "two" : "one";
      InfTreeEntry file = { .path = (char *)(i ? "b" : "a"), .object.size_bytes = 3 };

      inf_sha256_of_data (text, 3, file.object.id.bytes);
      g_assert_true (result_builder_add (builder, oak, &file, text));
    }
  inf_results_finish (results, name, manifest, &error);
  g_assert_no_error (error);
}

static GVariant *
some (const char *name, const char *output, const char *directory)
{
  const char *outputs[] = { output, NULL };

  return g_variant_new ("(s^assbs)", name, outputs, directory, FALSE, "");
}

static void
test_exports (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *to = g_build_filename (fixture->dir, "to", NULL);
  g_autofree char *a = g_build_filename (to, "a", NULL);
  g_autofree char *b = g_build_filename (to, "b", NULL);

  make_result (fixture, "sum-1");
  node_fixture_must (fixture, "Results1.Export", some ("sum-1", "b", to));
  g_assert_true (g_file_test (b, G_FILE_TEST_EXISTS));
  g_assert_false (g_file_test (a, G_FILE_TEST_EXISTS));
  node_fixture_must_fail (fixture, "Results1.Export", some ("sum-1", "c", to), INF_ERROR_NOT_FOUND);
}

static void
on_signal (GDBusConnection *connection, const char *sender, const char *path, const char *interface,
           const char *signal, GVariant *parameters, gpointer user_data)
{
  const char *name;

  g_variant_get (parameters, "(&s)", &name);
  if (g_str_equal (name, "sum-1"))
    *(gboolean *)user_data = TRUE;
}

static void
test_signals_a_removed_result (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *path = NULL;
  gboolean received = FALSE;

  make_result (fixture, "other-1");
  node_fixture_restart (fixture);
  make_result (fixture, "sum-1");
  g_dbus_connection_signal_subscribe (fixture->connection, NULL, "org.infinitygrid.Results1",
                                      "ResultChanged", INF_BUS_OBJECT_PATH, NULL,
                                      G_DBUS_SIGNAL_FLAGS_NONE, on_signal, &received, NULL);
  /* A round trip ensures that the client receives signals. */
  node_fixture_must (fixture, "Results1.Get", g_variant_new ("(s)", "sum-1"));
  path = inf_results_get_path (inf_node_get_storage (fixture->node)->results, "sum-1");
  g_assert_true (inf_tree_remove (path, NULL));
  while (!received)
    g_main_context_iteration (NULL, TRUE);
}

/* Runs a real job on this node. */
static void
test_signals_a_new_result (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *program = g_test_build_filename (G_TEST_BUILT, "..", "tasks", "taskadd", NULL);
  g_autofree char *path = g_canonicalize_filename (program, NULL);
  g_autofree char *text = g_strdup_printf (
      "{'program': <'%s'>, 'args': <['--generate', '10']>, 'name': <'sum'>}", path);
  g_autoptr (GVariant) before = node_fixture_call (fixture, "Results1.List", NULL);
  g_autoptr (GVariant) result = NULL;
  g_autofree char *log = NULL, *printed = NULL;
  gboolean received = FALSE;

  g_dbus_connection_signal_subscribe (fixture->connection, NULL, "org.infinitygrid.Results1",
                                      "ResultChanged", INF_BUS_OBJECT_PATH, NULL,
                                      G_DBUS_SIGNAL_FLAGS_NONE, on_signal, &received, NULL);
  node_fixture_must (fixture, "Jobs1.Submit",
                     g_variant_new ("(@a{sv}s)", g_variant_new_parsed (text), ""));
  while (!received)
    g_main_context_iteration (NULL, TRUE);
  /* The result and its log exist by the time the signal arrives. */
  result = node_fixture_call (fixture, "Results1.Get", g_variant_new ("(s)", "sum-1"));
  log = g_build_filename (fixture->dir, "results", "sum-1", "log.txt", NULL);
  g_assert_true (g_file_get_contents (log, &printed, NULL, NULL));
  g_assert_nonnull (strstr (printed, "added 10 random integers"));
}

static void
set_true (gpointer flag)
{
  *(gboolean *)flag = TRUE;
}

/* Waits until sum-1 has finished, and returns a copy of its state. */
static char *
wait_for_end (NodeFixture *fixture, char **ret_save_error)
{
  for (;;)
    {
      g_autoptr (GVariant) reply
          = node_fixture_call (fixture, "Jobs1.Get", g_variant_new ("(s)", "sum-1"));
      g_autoptr (GVariant) job = g_variant_get_child_value (reply, 0);
      g_autofree char *state = NULL;

      g_assert_true (g_variant_lookup (job, "state", "s", &state));
      if (g_str_equal (state, "done") || g_str_equal (state, "failed"))
        {
          g_assert_true (g_variant_lookup (job, "save-error", "s", ret_save_error));
          return g_steal_pointer (&state);
        }
      /* Pause between polls. On a single core, busy polling would starve the low-priority job. */
      gboolean is_due = FALSE;
      g_timeout_add_once (100, set_true, &is_due);
      while (!is_due)
        g_main_context_iteration (NULL, TRUE);
    }
}

/* A file blocks the results directory. The node is restarted before the file is removed. */
static void
test_retry_save (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *program = g_test_build_filename (G_TEST_BUILT, "..", "tasks", "taskadd", NULL);
  g_autofree char *path = g_canonicalize_filename (program, NULL);
  g_autofree char *text = g_strdup_printf (
      "{'program': <'%s'>, 'args': <['--generate', '10']>, 'name': <'sum'>}", path);
  g_autofree char *results = g_build_filename (fixture->dir, "results", NULL);
  g_autofree char *failed_save_error = NULL, *done_save_error = NULL;

  g_assert_true (g_file_set_contents (results, "", 0, NULL));
  node_fixture_must (fixture, "Jobs1.Submit",
                     g_variant_new ("(@a{sv}s)", g_variant_new_parsed (text), ""));
  g_autofree char *failed = wait_for_end (fixture, &failed_save_error);
  g_assert_cmpstr (failed, ==, "failed");
  g_assert_nonnull (strstr (failed_save_error, "cannot save the result of sum-1"));
  node_fixture_restart (fixture);
  g_assert_cmpint (g_unlink (results), ==, 0);
  node_fixture_must (fixture, "Jobs1.Retry", g_variant_new ("(sa{sv}s)", "sum-1", NULL, ""));
  g_autofree char *done = wait_for_end (fixture, &done_save_error);
  g_assert_cmpstr (done, ==, "done");
  g_assert_cmpstr (done_save_error, ==, "");
  node_fixture_must (fixture, "Results1.Get", g_variant_new ("(s)", "sum-1"));
  node_fixture_must_fail (fixture, "Jobs1.Retry", g_variant_new ("(sa{sv}s)", "sum-1", NULL, ""),
                          INF_ERROR_INVALID);
}

static void
on_job_changed (GDBusConnection *connection, const char *sender, const char *path,
                const char *interface, const char *signal, GVariant *parameters, gpointer user_data)
{
  (*(guint *)user_data)++;
}

/* JobChanged is emitted for each state, but at most ten times a second for progress. */
static void
test_progress_is_rate_limited (NodeFixture *fixture, gconstpointer data)
{
  gint64 began_us = g_get_monotonic_time ();
  g_autofree char *save_error = NULL, *text = NULL;
  guint n_signals = 0;

  g_dbus_connection_signal_subscribe (fixture->connection, NULL, "org.infinitygrid.Jobs1",
                                      "JobChanged", INF_BUS_OBJECT_PATH, NULL,
                                      G_DBUS_SIGNAL_FLAGS_NONE, on_job_changed, &n_signals, NULL);
  node_fixture_must (
      fixture, "Jobs1.Submit",
      g_variant_new ("(@a{sv}s)",
                     g_variant_new_parsed ("{'program': <'/usr/bin/seq'>, 'name': <'sum'>, 'args':"
                                           " <['-f', '@infinity progress 0.%g x', '60000']>}"),
                     ""));
  g_autofree char *state = wait_for_end (fixture, &save_error);
  g_assert_cmpstr (state, ==, "done");
  g_assert_cmpuint (n_signals, <=,
                    40 + (guint)((g_get_monotonic_time () - began_us) / (G_USEC_PER_SEC / 10)));
  g_autoptr (GVariant) reply
      = node_fixture_call (fixture, "Jobs1.Get", g_variant_new ("(s)", "sum-1"));
  g_autoptr (GVariant) job = g_variant_get_child_value (reply, 0);
  g_assert_true (g_variant_lookup (job, "progress-text", "s", &text));
  g_assert_cmpstr (text, ==, "x");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add ("/bus/results/exports", NodeFixture, NULL, node_fixture_set_up, test_exports,
              node_fixture_tear_down);
  g_test_add ("/bus/results/signals-a-new-result", NodeFixture, NULL, node_fixture_set_up,
              test_signals_a_new_result, node_fixture_tear_down);
  g_test_add ("/bus/results/much-progress", NodeFixture, NULL, node_fixture_set_up,
              test_progress_is_rate_limited, node_fixture_tear_down);
  g_test_add ("/bus/results/retry-save", NodeFixture, NULL, node_fixture_set_up, test_retry_save,
              node_fixture_tear_down);
  g_test_add ("/bus/results/signals-a-removed-result", NodeFixture, NULL, node_fixture_set_up,
              test_signals_a_removed_result, node_fixture_tear_down);
  return g_test_run ();
}
