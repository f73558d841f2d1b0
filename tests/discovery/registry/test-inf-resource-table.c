#include "discovery/registry/inf-resource-table.h"

#include <string.h>

static const InfPeerId oak = { .bytes = { 1 } };
static const InfPeerId elm = { .bytes = { 2 } };

/* Returns a new resource of @peer whose hash starts with the bytes @first and @second. */
static InfResource *
make (const InfPeerId *peer, guint8 first, guint8 second, const char *name)
{
  const InfResource draft
      = { .peer = *peer, .id = { { first, second, 7 } }, .size_bytes = 1000, .name = name };

  return inf_resource_new (&draft);
}

static void
put (InfResourceTable *table, const InfPeerId *peer, guint8 first, guint8 second, const char *name)
{
  g_autoptr (InfResource) resource = make (peer, first, second, name);

  g_assert_true (inf_resource_table_put (table, resource));
}

static guint
count (InfResourceTable *table, const char *term)
{
  const char *terms[] = { term, NULL };
  gboolean has_more;
  g_autoptr (GPtrArray) found = inf_resource_table_find (table, terms, G_MAXUINT, &has_more);

  g_assert_false (has_more);
  for (guint i = 0; i < found->len; i++)
    g_assert_true (inf_resource_matches (found->pdata[i], term));
  return found->len;
}

static void
test_all_files_are_listed_fairly (void)
{
  g_autoptr (InfResourceTable) table = inf_resource_table_new ();
  const char *terms[] = { INF_TERM_ALL, NULL };
  gboolean has_more;

  g_assert_cmpuint (count (table, INF_TERM_ALL), ==, 0);
  for (guint8 i = 0; i < 20; i++)
    put (table, &oak, 1, i, "many");
  put (table, &elm, 2, 0, "one");
  g_assert_cmpuint (count (table, INF_TERM_ALL), ==, 21);

  g_autoptr (GPtrArray) found = inf_resource_table_find (table, terms, 10, &has_more);
  g_assert_true (has_more);
  g_assert_cmpuint (found->len, ==, 10);
  g_assert_cmpstr (((InfResource *)found->pdata[0])->name, ==, "one");
}

/* The Files page relies on this to find the files that a full listing leaves out. */
static void
test_earlier_terms_take_precedence (void)
{
  g_autoptr (InfResourceTable) table = inf_resource_table_new ();
  const char *terms[] = { "last", INF_TERM_ALL, NULL };
  gboolean has_more;

  for (guint8 i = 0; i < 20; i++)
    put (table, &oak, 1, i, "first");
  put (table, &oak, 2, 0, "last");

  g_autoptr (GPtrArray) found = inf_resource_table_find (table, terms, 10, &has_more);
  g_assert_true (has_more);
  g_assert_cmpuint (found->len, ==, 10);
  g_assert_cmpstr (((InfResource *)found->pdata[0])->name, ==, "last");
}

static void
test_finds_prefixes (void)
{
  g_autoptr (InfResourceTable) table = inf_resource_table_new ();
  g_autofree char *hash = g_strdup_printf ("abcd07%058d", 0);
  g_autofree char *too_long = g_strconcat (hash, "0", NULL);

  put (table, &oak, 0xab, 0xcd, "thesis.pdf");
  put (table, &elm, 0xab, 0xcd, "copy of thesis.pdf");
  put (table, &elm, 0xab, 0xce, "thesis.tex");
  put (table, &elm, 0x12, 0x34, "");
  g_assert_cmpuint (count (table, hash), ==, 2);
  g_assert_cmpuint (count (table, too_long), ==, 0);
  g_assert_cmpuint (count (table, "abcd"), ==, 2);
  g_assert_cmpuint (count (table, "ABCD0"), ==, 2);
  g_assert_cmpuint (count (table, "abcd1"), ==, 0);
  g_assert_cmpuint (count (table, "abc"), ==, 0); /* too short for a hash */
  g_assert_cmpuint (count (table, "thesis"), ==, 3);
  g_assert_cmpuint (count (table, "thesis.pdf"), ==, 2);
  g_assert_cmpuint (count (table, "Thesis"), ==, 3);
  g_assert_cmpuint (count (table, "1234"), ==, 1);
}

static void
test_finds_parts_of_names (void)
{
  g_autoptr (InfResourceTable) table = inf_resource_table_new ();

  put (table, &oak, 1, 1, "study/run1/Final-Mesh.dat");
  put (table, &oak, 1, 2, "mesh-mesh.txt");
  put (table, &elm, 1, 3, "U\u0308berblick");
  g_assert_cmpuint (count (table, "MESH"), ==, 2);
  g_assert_cmpuint (count (table, "/mesh"), ==, 1);
  g_assert_cmpuint (count (table, "run1/final"), ==, 1);
  g_assert_cmpuint (count (table, "über"), ==, 1);
  g_assert_cmpuint (count (table, ".dat/mesh"), ==, 0); /* not across two names */
}

/* `infinity files get NAME` relies on this. */
static void
test_exact_names_are_not_crowded_out (void)
{
  g_autoptr (InfResourceTable) table = inf_resource_table_new ();
  const char *terms[] = { "a.txt", NULL };
  gboolean has_more;

  for (guint i = 0; i < 1000; i++)
    put (table, &oak, (guint8)(i >> 8), (guint8)i, "data.txt");
  put (table, &elm, 9, 9, "notes/a.txt");

  g_autoptr (GPtrArray) found = inf_resource_table_find (table, terms, 10, &has_more);
  g_assert_true (has_more);
  g_assert_cmpuint (found->len, ==, 10);
  g_assert_cmpstr (((InfResource *)found->pdata[0])->name, ==, "notes/a.txt");
}

/* Compares the index with a plain array while files come and go. */
static void
test_names_follow_changes (void)
{
  g_autoptr (InfResourceTable) table = inf_resource_table_new ();
  g_autoptr (GRand) rand = g_rand_new_with_seed (1);
  gboolean is_present[1000] = { 0 };
  guint n_sevens = 0;

  for (guint step = 0; step < 3000; step++)
    {
      int i = g_rand_int_range (rand, 0, G_N_ELEMENTS (is_present));
      g_autofree char *name = g_strdup_printf ("file-%d", i);
      g_autoptr (InfResource) resource = make (&oak, 1, 1, name);

      is_present[i] = !is_present[i];
      g_assert_true (is_present[i] ? inf_resource_table_put (table, resource)
                                   : inf_resource_table_remove (table, resource));
      if (strchr (name, '7'))
        n_sevens = is_present[i] ? n_sevens + 1 : n_sevens - 1;
      g_assert_cmpuint (count (table, "7"), ==, n_sevens);
    }
}

static void
test_one_resource_per_name (void)
{
  g_autoptr (InfResourceTable) table = inf_resource_table_new ();
  g_autoptr (InfResource) of_oak = make (&oak, 1, 2, "new");
  g_autoptr (InfResource) of_elm = make (&elm, 1, 2, "new");

  put (table, &oak, 1, 2, "old");
  put (table, &oak, 1, 2, "new");
  put (table, &oak, 1, 2, "new");
  g_assert_cmpuint (inf_resource_table_count (table, &oak), ==, 2);
  g_assert_cmpuint (count (table, "0102"), ==, 1);
  g_assert_cmpuint (count (table, "old"), ==, 1);
  g_assert_cmpuint (count (table, "new"), ==, 1);
  g_assert_false (inf_resource_table_remove (table, of_elm));
  g_assert_true (inf_resource_table_remove (table, of_oak));
  g_assert_false (inf_resource_table_remove (table, of_oak));
  g_assert_cmpuint (count (table, "new"), ==, 0);
}

/* A dropped peer's resources disappear immediately, although their memory is freed later. */
static void
test_dropped_peer_is_removed (void)
{
  g_autoptr (InfResourceTable) table = inf_resource_table_new ();
  g_autoptr (InfResource) returning = make (&oak, 1, 1, "same");

  for (guint i = 0; i < 5000; i++)
    put (table, &oak, (guint8)(i >> 8), (guint8)i, "same");
  put (table, &elm, 1, 1, "same");
  inf_resource_table_drop (table, &oak);
  g_assert_cmpuint (inf_resource_table_count (table, &oak), ==, 0);
  g_assert_cmpuint (count (table, "same"), ==, 1);
  g_assert_cmpuint (count (table, "0101"), ==, 1);
  g_assert_null (inf_resource_table_lookup (table, returning));
  /* A returning peer is refused until the purge has finished, and then starts with no resources. */
  g_assert_false (inf_resource_table_put (table, returning));
  while (inf_resource_table_purge (table))
    ;
  g_assert_true (inf_resource_table_put (table, returning));
  g_assert_cmpuint (count (table, "same"), ==, 2);
  g_autoptr (GPtrArray) all = inf_resource_table_list (table, &oak);
  g_assert_cmpuint (all->len, ==, 1);
}

static void
test_results_are_limited (void)
{
  g_autoptr (InfResourceTable) table = inf_resource_table_new ();
  const char *terms[] = { "same", "0501", NULL };
  gboolean has_more;

  for (guint i = 0; i < 10; i++)
    put (table, &oak, 5, (guint8)i, "same");
  g_autoptr (GPtrArray) few = inf_resource_table_find (table, terms, 9, &has_more);
  g_assert_true (has_more);
  g_assert_cmpuint (few->len, ==, 9);
}

static void
test_per_node_limit (void)
{
  g_autoptr (InfResourceTable) table = inf_resource_table_new ();
  g_autoptr (InfResource) one_more = make (&oak, 255, 255, "");
  g_autoptr (InfResource) another = make (&elm, 255, 255, "");

  for (guint32 i = 0; i < INF_RESOURCE_TABLE_MAX_OF_PEER; i++)
    {
      InfResource draft = { .peer = oak };
      memcpy (draft.id.bytes, &i, sizeof i);
      g_autoptr (InfResource) resource = inf_resource_new (&draft);
      g_assert_true (inf_resource_table_put (table, resource));
    }
  g_assert_false (inf_resource_table_put (table, one_more));
  g_assert_true (inf_resource_table_put (table, another));
}

/* Names are untrusted, and they are printed and used as file names. */
static void
test_unsafe_names_are_cleared (void)
{
  const char *names[] = { "../../etc/passwd", "/a",   "a//b",        "a/",           "a/../b",
                          ".hidden",          "a\nb", "\033[31mred", "\xff\xfe.txt", NULL };
  g_autofree char *long_name = g_strnfill (256, 'x');
  g_autoptr (InfResource) good = make (&oak, 1, 1, "Öl and water.txt");
  g_autoptr (InfResource) too_long = make (&oak, 1, 1, long_name);

  g_assert_cmpstr (good->name, ==, "Öl and water.txt");
  g_assert_cmpstr (too_long->name, ==, "");
  for (guint i = 0; names[i]; i++)
    {
      g_autoptr (InfResource) resource = make (&oak, 1, 1, names[i]);
      g_assert_cmpstr (resource->name, ==, "");
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/resource-table/all", test_all_files_are_listed_fairly);
  g_test_add_func ("/resource-table/term-order", test_earlier_terms_take_precedence);
  g_test_add_func ("/resource-table/prefixes", test_finds_prefixes);
  g_test_add_func ("/resource-table/one-resource-per-name", test_one_resource_per_name);
  g_test_add_func ("/resource-table/departed", test_dropped_peer_is_removed);
  g_test_add_func ("/resource-table/as-many", test_results_are_limited);
  g_test_add_func ("/resource-table/bounds", test_per_node_limit);
  g_test_add_func ("/resource-table/names", test_unsafe_names_are_cleared);
  g_test_add_func ("/resource-table/parts-of-names", test_finds_parts_of_names);
  g_test_add_func ("/resource-table/exact-names", test_exact_names_are_not_crowded_out);
  g_test_add_func ("/resource-table/changing-names", test_names_follow_changes);
  return g_test_run ();
}
