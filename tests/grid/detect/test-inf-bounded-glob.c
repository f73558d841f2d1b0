#include "grid/detect/inf-bounded-glob.h"

#include "tests/isolated-dirs.h"

#include <string.h>
#include <unistd.h>

#define MAX_BYTES (1 << 20)

static char *
dup_path (const char *name)
{
  g_assert_cmpint (g_mkdir_with_parents (g_get_user_cache_dir (), 0700), ==, 0);
  return g_strconcat (g_get_user_cache_dir (), "/", name, NULL);
}

static void
add_file (const char *name)
{
  g_autofree char *path = dup_path (name);

  g_assert_true (g_file_set_contents (path, "", 0, NULL));
}

/* @expected: (nullable): the matches with spaces between them, or %NULL for too much work */
static void
assert_matches (const char *name, gsize max_bytes, const char *expected)
{
  g_autofree char *pattern = dup_path (name);
  gsize bytes_left = max_bytes;
  g_auto (GStrv) matches = inf_bounded_glob (pattern, &bytes_left);
  g_autoptr (GString) names = g_string_new (NULL);

  for (char **match = matches; match && *match; match++)
    g_string_append_printf (names, "%s%s", match == matches ? "" : " ", basename (*match));
  g_assert_cmpstr (matches ? names->str : NULL, ==, expected);
  g_assert_cmpuint (bytes_left, <, max_bytes);
}

static void
test_finds_matches (void)
{
  add_file ("b.dat");
  add_file ("a.dat");
  add_file ("c.csv");
  add_file (".d.dat");
  assert_matches ("*.dat", MAX_BYTES, "a.dat b.dat");
  assert_matches ("?.{dat,csv}", MAX_BYTES, "a.dat b.dat c.csv");
  assert_matches ("{}*", MAX_BYTES, "");
  assert_matches ("missing/*", MAX_BYTES, "");
}

static void
test_gives_no_partial_list (void)
{
  for (guint i = 0; i < 200; i++)
    {
      g_autofree char *name = g_strdup_printf ("%u.dat", i);

      add_file (name);
    }
  assert_matches ("*.dat", 4096, NULL);
}

static void
test_stops_in_a_cycle_of_links (void)
{
  g_autofree char *one = dup_path ("one"), *other = dup_path ("other");
  g_autoptr (GString) pattern = g_string_new (NULL);

  g_assert_no_errno (symlink (".", one));
  g_assert_no_errno (symlink (".", other));
  assert_matches ("*/one", MAX_BYTES, "one one");
  for (guint i = 0; i < 35; i++)
    g_string_append (pattern, "*/");
  assert_matches (pattern->str, MAX_BYTES, NULL);
  g_assert_no_errno (unlink (one));
  g_assert_no_errno (unlink (other));
}

static void
test_refuses_many_braces (void)
{
  g_autoptr (GString) pattern = g_string_new ("{a,*}");

  for (guint i = 0; i < 80; i++)
    g_string_append (pattern, "{a,b}");
  assert_matches (pattern->str, MAX_BYTES, NULL);
}

static void
test_refuses_a_deep_pattern (void)
{
  g_autoptr (GString) pattern = g_string_new (NULL);
  gsize bytes_left = MAX_BYTES;

  for (guint i = 0; i < 50000; i++)
    g_string_append (pattern, "/*");
  g_assert_null (inf_bounded_glob (pattern->str, &bytes_left));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  isolated_dirs_add_test ("/bounded-glob/finds-matches", test_finds_matches);
  isolated_dirs_add_test ("/bounded-glob/gives-no-partial-list", test_gives_no_partial_list);
  isolated_dirs_add_test ("/bounded-glob/stops-in-a-cycle-of-links",
                          test_stops_in_a_cycle_of_links);
  isolated_dirs_add_test ("/bounded-glob/refuses-many-braces", test_refuses_many_braces);
  isolated_dirs_add_test ("/bounded-glob/refuses-a-deep-pattern", test_refuses_a_deep_pattern);
  return g_test_run ();
}
