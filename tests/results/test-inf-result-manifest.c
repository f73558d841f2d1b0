#include "common/inf-error.h"
#include "results/inf-result-manifest.h"

#include <string.h>

static InfResultManifest *
sample (void)
{
  InfResultManifest *manifest
      = inf_result_manifest_new ("abc", "job-1", "failed", "/home/me/a.out");
  const InfObjectId id = { { 1, 2, 3 } };
  InfPeerId oak = { { 9 } };

  manifest->reason = g_strdup ("“quoted”\nand \\ more");
  g_strfreev (manifest->args);
  manifest->args = g_strsplit ("--seed 7", " ", -1);
  manifest->nodes = 4;
  manifest->spent_ucredits = G_MAXINT64;
  inf_result_manifest_add_host (manifest, &oak, "oak")->slots = 2;
  manifest->program_path = g_strdup ("a.out");
  inf_result_manifest_add_input (manifest,
                                 &(InfTreeEntry){ "mesh/z", .object = { { { 0xff } }, 7 } });
  inf_result_manifest_add_input (manifest, &(InfTreeEntry){ "in", .object = { id, 1 } });
  inf_result_manifest_add_output (manifest, &(InfTreeEntry){ "b", .object = { id, 5 } }, &oak);
  inf_result_manifest_add_output (manifest, &(InfTreeEntry){ "a", .object = { id, 0 } }, &oak);
  return manifest;
}

static void
test_round_trip (void)
{
  g_autoptr (InfResultManifest) manifest = sample ();
  g_autofree char *json = inf_result_manifest_to_json (manifest);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfResultManifest) copy = inf_result_manifest_from_json (json, -1, &error);

  g_assert_no_error (error);
  g_autofree char *again = inf_result_manifest_to_json (copy);
  g_assert_cmpstr (json, ==, again);
  g_assert_cmpstr (copy->reason, ==, manifest->reason);
  g_assert_cmpuint (copy->spent_ucredits, ==, G_MAXINT64);
  g_assert_cmpstr (((InfResultManifestOutput *)copy->outputs->pdata[0])->entry.path, ==, "a");
  g_assert_cmpstr (copy->program_path, ==, "a.out");
  g_assert_cmpuint (inf_tree_lookup (copy->inputs, "mesh/z")->object.id.bytes[0], ==, 0xff);
  g_assert_cmpuint (inf_tree_lookup (copy->inputs, "in")->object.size_bytes, ==, 1);
  g_assert_null (inf_tree_lookup (copy->inputs, "a"));
}

static void
test_each_kind_of_output_has_its_keys (void)
{
  g_autoptr (InfResultManifest) manifest = sample ();
  InfResultManifestOutput *link = manifest->outputs->pdata[0], *dir = manifest->outputs->pdata[1];

  link->entry.kind = INF_ENTRY_LINK;
  link->entry.target = g_strdup ("b");
  dir->entry.kind = INF_ENTRY_DIRECTORY;
  g_autofree char *json = inf_result_manifest_to_json (manifest);
  g_assert_nonnull (strstr (json, "\"path\" : \"a\",\n      \"link\" : \"b\",\n      \"modified"));
  g_assert_nonnull (strstr (json, "\"directory\" : true,\n      \"modified"));
  g_assert_nonnull (strstr (json, "\n  \"summary\" : null,\n"));
  g_autoptr (InfResultManifest) copy = inf_result_manifest_from_json (json, -1, NULL);
  g_assert_cmpint (inf_result_manifest_find_output (copy, "a")->entry.kind, ==, INF_ENTRY_LINK);
  g_assert_cmpint (inf_result_manifest_find_output (copy, "b")->entry.kind, ==,
                   INF_ENTRY_DIRECTORY);

  g_autoptr (GString) escaping = g_string_new (json);
  g_string_replace (escaping, "\"link\" : \"b\"", "\"link\" : \"../b\"", 1);
  g_assert_null (inf_result_manifest_from_json (escaping->str, -1, NULL));
}

static void
test_adding_a_path_again_replaces_it (void)
{
  g_autoptr (InfResultManifest) manifest = sample ();
  const InfObjectId id = { { 7 } };

  inf_result_manifest_add_output (manifest, &(InfTreeEntry){ "b", .object = { id, 6 } },
                                  &(InfPeerId){ { 1 } });
  g_assert_cmpuint (manifest->outputs->len, ==, 2);
  g_assert_cmpuint (inf_result_manifest_find_output (manifest, "b")->entry.object.size_bytes, ==,
                    6);
  g_assert_null (inf_result_manifest_find_output (manifest, "c"));
}

static void
assert_refused (const char *from, const char *to)
{
  g_autoptr (InfResultManifest) manifest = sample ();
  g_autofree char *json = inf_result_manifest_to_json (manifest);
  g_autoptr (GString) text = g_string_new (json);
  g_autoptr (GError) error = NULL;

  if (!g_string_replace (text, from, to, 1))
    g_error ("the sample has no %s", from);
  g_autoptr (InfResultManifest) damaged
      = inf_result_manifest_from_json (text->str, (gssize)text->len, &error);
  g_assert_null (damaged);
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

static void
test_rejects_invalid_members (void)
{
  assert_refused ("\"infinity-manifest\" : 1", "\"infinity-manifest\" : 2");
  assert_refused ("\"name\"", "\"eman\"");
  assert_refused ("\"failed\"", "7");
  assert_refused ("\"nodes\" : 4", "\"nodes\" : -4");
  assert_refused ("\"nodes\" : 4", "\"nodes\" : \"4\"");
  assert_refused ("\"--seed\"", "null");
  assert_refused ("\"path\" : \"b\"", "\"path\" : \"../b\"");
  assert_refused ("\"path\" : \"b\"", "\"path\" : \"a\"");
  assert_refused ("\"sha256\" : \"0", "\"sha256\" : \"x");
  assert_refused ("\"mesh/z\"", "\"../z\"");
  assert_refused ("\"mesh/z\"", "\"in\"");
  assert_refused ("\"outputs\" : [", "\"outputs\" : [ 1,");
  assert_refused ("\"size-bytes\" : 5", "\"size-bytes\" : -5");
  assert_refused ("\"modified-unix-ns\" : 0", "\"modified-unix-ns\" : 9000000000000000000");
  assert_refused ("{", "[");
}

static void
test_refuses_no_text_at_all (void)
{
  static const char *const texts[] = { "", "null", "[]", "7", "{", "{}" };

  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    {
      g_autoptr (GError) error = NULL;
      g_autoptr (InfResultManifest) manifest = inf_result_manifest_from_json (texts[i], -1, &error);
      g_assert_null (manifest);
      g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/manifest/round-trip", test_round_trip);
  g_test_add_func ("/manifest/kinds", test_each_kind_of_output_has_its_keys);
  g_test_add_func ("/manifest/replace", test_adding_a_path_again_replaces_it);
  g_test_add_func ("/manifest/wrong", test_rejects_invalid_members);
  g_test_add_func ("/manifest/nothing", test_refuses_no_text_at_all);
  return g_test_run ();
}
