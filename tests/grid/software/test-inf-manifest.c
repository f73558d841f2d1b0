#include "grid/software/inf-manifest.h"

#include "common/inf-error.h"

#include <string.h>

static void
add_file (InfManifest *manifest, const char *path, guint64 size_bytes)
{
  inf_manifest_add (manifest, &(InfTreeEntry){ .path = path, .object.size_bytes = size_bytes });
}

static void
add_link (InfManifest *manifest, const char *path, const char *target)
{
  inf_manifest_add (manifest,
                    &(InfTreeEntry){ .path = path, .kind = INF_ENTRY_LINK, .target = target });
}

/* Encodes @manifest as it is, as a lying submitter would, and expects a host to refuse it. */
static void
assert_refused (InfManifest *manifest, InfError code)
{
  g_autoptr (GBytes) bytes = inf_manifest_encode (manifest);
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_manifest_decode (bytes, &error));
  g_assert_error (error, INF_ERROR, (int)code);
}

static void
test_equal_trees_have_equal_encodings (void)
{
  g_autoptr (InfManifest) first = inf_manifest_new ("x86_64", "debian-12");
  g_autoptr (InfManifest) second = inf_manifest_new ("x86_64", "debian-12");

  add_file (first, "/usr/bin/a", 3);
  add_link (first, "/bin", "usr/bin");
  add_link (second, "/bin", "usr/bin");
  inf_manifest_add (second, &(InfTreeEntry){ .path = "/usr", .kind = INF_ENTRY_DIRECTORY });
  add_file (second, "/usr/bin/a", 3);
  add_file (second, "/usr/bin/a", 3);
  g_assert_true (inf_manifest_finish (first, NULL) && inf_manifest_finish (second, NULL));
  g_autoptr (GBytes) first_bytes = inf_manifest_encode (first);
  g_autoptr (GBytes) second_bytes = inf_manifest_encode (second);
  g_assert_true (g_bytes_equal (first_bytes, second_bytes));

  g_autoptr (InfManifest) decoded = inf_manifest_decode (first_bytes, NULL);
  g_assert_cmpuint (decoded->entries->len, ==, 4);
  g_assert_cmpuint (decoded->content_bytes, ==, 3);
  g_assert_cmpstr (inf_tree_lookup (decoded->entries, "/bin")->target, ==, "usr/bin");
}

static void
test_links_resolve_inside_the_environment (void)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "");

  add_file (manifest, "/usr/bin/mawk", 1);
  add_link (manifest, "/bin", "usr/bin");
  add_link (manifest, "/usr/bin/awk", "/etc/alternatives/awk");
  add_link (manifest, "/etc/alternatives/awk", "../../../../bin/./mawk");
  add_link (manifest, "/loop", "loop");
  g_assert_true (inf_manifest_finish (manifest, NULL));
  g_assert_cmpstr (inf_manifest_resolve (manifest, "/bin/awk")->path, ==, "/usr/bin/mawk");
  g_assert_null (inf_manifest_resolve (manifest, "/bin/sh"));
  g_assert_null (inf_manifest_resolve (manifest, "/bin/mawk/.."));
  g_assert_null (inf_manifest_resolve (manifest, "/loop"));
}

static void
test_hostile_paths_are_refused (void)
{
  static const char *const paths[] = { "", "/", "a", "/..", "/.", "//a", "/a/", "/missing/parent" };

  for (guint i = 0; i < G_N_ELEMENTS (paths); i++)
    {
      g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "");

      add_file (manifest, paths[i], 1);
      assert_refused (manifest, INF_ERROR_INVALID);
    }
}

static void
test_entries_cannot_be_written_through_links (void)
{
  g_autoptr (InfManifest) below = inf_manifest_new ("x86_64", "");
  g_autoptr (InfManifest) twice = inf_manifest_new ("x86_64", "");

  add_link (below, "/a", "/etc");
  add_file (below, "/a/passwd", 1);
  assert_refused (below, INF_ERROR_INVALID);
  add_link (twice, "/a", "/etc/passwd");
  add_file (twice, "/a", 1);
  assert_refused (twice, INF_ERROR_INVALID);
}

static void
test_sizes_cannot_overflow (void)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "");

  add_file (manifest, "/a", 2);
  add_file (manifest, "/b", G_MAXUINT64);
  assert_refused (manifest, INF_ERROR_TOO_LARGE);
}

static void
test_mount_points_must_exist (void)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "");

  inf_manifest_add_mount_point (manifest, "/../etc");
  assert_refused (manifest, INF_ERROR_INVALID);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/manifest/equal-trees", test_equal_trees_have_equal_encodings);
  g_test_add_func ("/manifest/links-resolve-inside", test_links_resolve_inside_the_environment);
  g_test_add_func ("/manifest/hostile-paths", test_hostile_paths_are_refused);
  g_test_add_func ("/manifest/no-writes-through-links",
                   test_entries_cannot_be_written_through_links);
  g_test_add_func ("/manifest/sizes", test_sizes_cannot_overflow);
  g_test_add_func ("/manifest/mount-points", test_mount_points_must_exist);
  return g_test_run ();
}
