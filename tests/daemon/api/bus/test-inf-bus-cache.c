#include "tests/daemon/node-fixture.h"

#include "grid/detect/inf-learned-software.h"

static void
assert_entry (NodeFixture *fixture, const char *expected_kind, gboolean expects_use)
{
  g_autoptr (GVariant) reply = node_fixture_call (fixture, "Host1.ListCache", NULL);
  g_autoptr (GVariant) entries = g_variant_get_child_value (reply, 0);
  const char *kind;
  gboolean is_in_use;

  g_assert_cmpuint (g_variant_n_children (entries), ==, 1);
  g_autoptr (GVariant) entry = g_variant_get_child_value (entries, 0);
  g_assert_true (g_variant_lookup (entry, "kind", "&s", &kind));
  g_assert_true (g_variant_lookup (entry, "in-use", "b", &is_in_use));
  g_assert_cmpstr (kind, ==, expected_kind);
  g_assert_cmpint (is_in_use, ==, expects_use);
}

static void
assert_clear_keeps (NodeFixture *fixture, guint n_expected)
{
  g_autoptr (GVariant) reply = node_fixture_call (fixture, "Host1.ClearCache", NULL);
  guint64 freed_bytes;
  guint n_kept;

  g_variant_get (reply, "(tu)", &freed_bytes, &n_kept);
  g_assert_cmpuint (n_kept, ==, n_expected);
  g_assert_cmpint (freed_bytes > 0, ==, n_expected == 0);
}

static void
test_clear_keeps_entries_in_use (NodeFixture *fixture, gconstpointer data)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "");

  inf_manifest_add (manifest, &(InfTreeEntry){ .path = "/empty" });
  g_assert_true (inf_manifest_finish (manifest, NULL));
  InfCachedSoftware *software = inf_file_cache_open (
      inf_node_get_storage (fixture->node)->file_cache, (guint8[INF_SHA256_SIZE_BYTES]){ 1 },
      manifest, &(InfPeerId){ { 2 } }, FALSE, G_MAXUINT64, NULL, NULL);
  assert_entry (fixture, "partial", TRUE);
  g_assert_true (inf_cached_software_commit (software, NULL, NULL));
  assert_clear_keeps (fixture, 1);
  inf_cached_software_free (software);
  assert_entry (fixture, "root", FALSE);
  assert_clear_keeps (fixture, 0);
}

static void
test_clear_forgets_learned_software (NodeFixture *fixture, gconstpointer data)
{
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
  const char *dir
      = inf_software_finder_get_cache_dir (inf_node_get_storage (fixture->node)->software_finder);
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/opt/solver");

  g_assert_true (
      inf_learned_software_add (dir, spec, findings, (const char *[]){ "command bc", NULL }, NULL));
  g_auto (GStrv) before = inf_learned_software_load (dir, spec, findings);
  g_variant_unref (node_fixture_call (fixture, "Host1.ClearCache", NULL));
  g_auto (GStrv) after = inf_learned_software_load (dir, spec, findings);
  g_assert_cmpuint (g_strv_length (before), ==, 1);
  g_assert_cmpuint (g_strv_length (after), ==, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add ("/bus-cache/clear-keeps-entries-in-use", NodeFixture, NULL, node_fixture_set_up,
              test_clear_keeps_entries_in_use, node_fixture_tear_down);
  g_test_add ("/bus-cache/clear-forgets-learned-software", NodeFixture, NULL, node_fixture_set_up,
              test_clear_forgets_learned_software, node_fixture_tear_down);
  return g_test_run ();
}
