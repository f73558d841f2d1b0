#include "cli/inf-table.h"

#include <string.h>

static char *
format_double (GVariant *row)
{
  guint32 number = 0;

  g_variant_lookup (row, "number", "u", &number);
  return g_strdup_printf ("%u", number * 2);
}

static const InfColumn columns[] = {
  { "name", "NAME", INF_CELL_TEXT },
  { "number", "NUMBER", INF_CELL_NUMBER },
  { "twice", "TWICE", INF_CELL_NUMBER, .is_extra = TRUE, .format = format_double },
  { "id", "ID", INF_CELL_ID },
  { "words", "WORDS", INF_CELL_TEXT },
  { NULL },
};

static GVariant *
make_rows (const char *text)
{
  return g_variant_ref_sink (g_variant_new_parsed (text));
}

static void
test_aligns (void)
{
  g_autoptr (GVariant) rows = make_rows (
      "[{'name': <'oak'>, 'number': <@u 7>, 'id': <'abcdefghijklmnop'>, 'words': <['a', 'b']>},"
      " {'name': <'日本'>, 'number': <@u 1234567>, 'id': <'short'>, 'words': <@as []>}]");
  g_autofree char *table = inf_table_render (columns, rows, NULL, 0, NULL);

  g_assert_cmpstr (table, ==,
                   "NAME   NUMBER  ID          WORDS\n"
                   "oak         7  abcdefghij  a, b\n"
                   "日本  1234567  short       -\n");
}

static void
test_counts_further_nodes (void)
{
  static const InfColumn node_columns[] = { { "node", "NODES", INF_CELL_NODES }, { NULL } };
  g_autoptr (GVariant) rows
      = make_rows ("[{'node': <'ash,bay,elm,fig,fir'>}, {'node': <['a', 'b', 'c', 'd']>}]");
  g_autofree char *table = inf_table_render (node_columns, rows, NULL, 0, NULL);

  g_assert_cmpstr (table, ==, "NODES\nash,bay,elm +2\na, b, c +1\n");
}

static void
test_selects_columns (void)
{
  g_autoptr (GVariant) rows = make_rows ("[{'name': <'oak'>, 'number': <@u 7>}]");
  g_autofree char *table = inf_table_render (columns, rows, "twice, Name", 0, NULL);

  g_assert_cmpstr (table, ==, "TWICE  NAME\n   14  oak\n");
}

static void
test_selects_columns_by_header (void)
{
  static const InfColumn named[] = {
    { "node", "NODE ID", INF_CELL_TEXT },
    { "node-name", "NODE", INF_CELL_TEXT },
    { "seen-ms", "LAST SEEN", INF_CELL_TEXT },
    { NULL },
  };
  g_autoptr (GVariant) rows = make_rows ("@aa{sv} []");
  g_autofree char *table = inf_table_render (named, rows, "last seen,node,NODE ID", 0, NULL);

  g_assert_cmpstr (table, ==, "LAST SEEN  NODE  NODE ID\n");
}

static void
test_unknown_column_error (void)
{
  g_autoptr (GVariant) rows = make_rows ("@aa{sv} []");
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_table_render (columns, rows, "name,color", 0, &error));
  g_assert_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE);
  g_assert_nonnull (strstr (error->message, "color"));
  g_assert_nonnull (strstr (error->message, "NAME, NUMBER, TWICE, ID, WORDS"));
}

static void
test_fits_the_width (void)
{
  static const InfColumn ranked[] = {
    { "name", "NAME", INF_CELL_TEXT },
    { "id", "ID", INF_CELL_ID, .rank = 2 },
    { "hosts", "HOSTS", INF_CELL_NODES, .rank = 1 },
    { "note", "NOTE", INF_CELL_NOTE },
    { NULL },
  };
  static const struct
  {
    gsize width;
    const char *selection;
    const char *row;
  } cases[] = {
    { 80, NULL, "a-rather-long-name  abcdefghij  hornbeam, elm, ash  waiting for hosts\n" },
    { 55, NULL, "a-rather-long-name  hornbeam, elm +1  waiting for hosts\n" },
    { 48, NULL, "a-rather-long-name  3 nodes    waiting for hosts\n" },
    { 32, NULL, "a-rather-long-name  waiting for…\n" },
    { 10, "name,id", "a-rather-long-name  abcdefghij\n" },
  };
  g_autoptr (GVariant) rows
      = make_rows ("[{'name': <'a-rather-long-name'>, 'id': <'abcdefghijk'>,"
                   " 'hosts': <['hornbeam', 'elm', 'ash']>, 'note': <'waiting for hosts'>}]");

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *table
          = inf_table_render (ranked, rows, cases[i].selection, cases[i].width, NULL);

      g_assert_cmpstr (strchr (table, '\n') + 1, ==, cases[i].row);
    }
}

static void
test_survives_missing_and_wrong_values (void)
{
  g_autoptr (GVariant) rows
      = make_rows ("[{'name': <@u 5>, 'number': <'seven'>, 'id': <@ay []>}, @a{sv} {}]");
  g_autofree char *table = inf_table_render (columns, rows, "name,number,id", 0, NULL);

  g_assert_cmpstr (table, ==, "NAME  NUMBER  ID\n-          -  -\n-          -  -\n");
}

static void
test_makes_cells_safe (void)
{
  g_autoptr (GVariant) rows = make_rows ("[{'name': <'a\\u001b[2J\\nb'>}]");
  g_autofree char *table = inf_table_render (columns, rows, "name", 0, NULL);

  g_assert_cmpstr (table, ==, "NAME\na\\x1b[2J\\x0ab\n");
}

static void
test_records_omit_empty_fields (void)
{
  g_autoptr (GVariant) row
      = make_rows ("{'name': <''>, 'number': <@u 7>, 'id': <'abcdefghijklmnop'>}");
  g_autofree char *record = inf_table_render_record (columns, row);

  g_assert_cmpstr (record, ==, "NUMBER:  7\nTWICE:   14\nID:      abcdefghijklmnop\n");
}

static void
test_long_lists (void)
{
  g_autoptr (GVariant) rows = NULL;
  g_autofree char *table = NULL;
  g_auto (GStrv) lines = NULL;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < 20000; i++)
    g_variant_builder_add_parsed (&builder, "{'name': <%s>, 'number': <%u>}", "oak", i);
  rows = g_variant_ref_sink (g_variant_builder_end (&builder));
  table = inf_table_render (columns, rows, NULL, 80, NULL);
  lines = g_strsplit (table, "\n", -1);
  g_assert_cmpuint (g_strv_length (lines), ==, 20002);
}

static void
test_later_pages_only_widen (void)
{
  static const InfColumn ranked[] = {
    { "name", "NAME", INF_CELL_TEXT },
    { "host", "HOST", INF_CELL_TEXT, .rank = 1 },
    { "note", "NOTE", INF_CELL_TEXT },
    { NULL },
  };
  static const char *const pages[][2] = {
    { "[{'name': <'a'>, 'host': <'a-host-with-a-long-name'>, 'note': <'x'>}]",
      "NAME  NOTE\na     x\n" },
    { "[{'name': <'longer'>, 'host': <'oak'>, 'note': <'y'>}]", "longer  y\n" },
    { "[{'name': <'b'>, 'host': <'oak'>, 'note': <'z'>}]", "b       z\n" },
  };
  g_autoptr (InfTable) table = inf_table_new (ranked, NULL, 20, NULL);

  for (guint i = 0; i < G_N_ELEMENTS (pages); i++)
    {
      g_autoptr (GVariant) rows = make_rows (pages[i][0]);

      inf_table_add_rows (table, rows);
      g_autofree char *text = inf_table_render_page (table);
      g_assert_cmpstr (text, ==, pages[i][1]);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/table/aligns", test_aligns);
  g_test_add_func ("/table/counts-further-nodes", test_counts_further_nodes);
  g_test_add_func ("/table/selects-columns", test_selects_columns);
  g_test_add_func ("/table/unknown-column-error", test_unknown_column_error);
  g_test_add_func ("/table/fits-the-width", test_fits_the_width);
  g_test_add_func ("/table/survives-missing-and-wrong-values",
                   test_survives_missing_and_wrong_values);
  g_test_add_func ("/table/makes-cells-safe", test_makes_cells_safe);
  g_test_add_func ("/table/records-omit-empty-fields", test_records_omit_empty_fields);
  g_test_add_func ("/table/later-pages-only-widen", test_later_pages_only_widen);
  g_test_add_func ("/table/long-lists", test_long_lists);
  g_test_add_func ("/table/selects-columns-by-header", test_selects_columns_by_header);
  return g_test_run ();
}
