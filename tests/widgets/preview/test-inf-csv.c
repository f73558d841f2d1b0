#include "widgets/preview/inf-csv.h"

#include <math.h>
#include <string.h>

static InfCsv *
parse (const char *name, const char *text, gboolean is_whole)
{
  g_autoptr (GBytes) bytes = g_bytes_new (text, strlen (text));

  return inf_csv_parse (name, bytes, is_whole);
}

static void
test_quotes (void)
{
  g_autoptr (InfCsv) csv = parse (
      "a.CSV", "\xef\xbb\xbf\"x\",y\r\n\"a,\"\"b\"\"\nc\", 5\" disk\r\n\r\n\xff\x1b!\n\"open,1",
      TRUE);

  g_assert_cmpstr (inf_csv_get_title (csv, 0), ==, "x");
  g_assert_cmpuint (csv->rows->len, ==, 3);
  g_assert_cmpstr (inf_csv_get_cell (csv, 0, 0), ==, "a,\"b\" c");
  g_assert_cmpstr (inf_csv_get_cell (csv, 0, 1), ==, "5\" disk");
  g_assert_cmpstr (inf_csv_get_cell (csv, 1, 0), ==, "\xef\xbf\xbd !");
  g_assert_cmpstr (inf_csv_get_cell (csv, 1, 1), ==, "");
  g_assert_cmpstr (inf_csv_get_cell (csv, 2, 0), ==, "open,1");
  g_assert_false (csv->lacks_rows || csv->lacks_columns || csv->lacks_text);
}

static void
test_numbers_without_header (void)
{
  g_autoptr (InfCsv) csv = parse ("a.tsv", "1\tnan\t1,5\tNA\n2e3\tinf\t2x\t7\n", TRUE);

  g_assert_null (csv->header);
  g_assert_cmpfloat (csv->columns[0].numbers[1], ==, 2000);
  g_assert_true (isnan (csv->columns[3].numbers[0]));
  g_assert_true (csv->columns[0].numbers && csv->columns[3].numbers);
  g_assert_false (csv->columns[1].numbers || csv->columns[2].numbers);
}

static void
test_limits (void)
{
  g_autofree char *digits = g_strnfill (1000, '1');
  g_autofree char *commas = g_strnfill (1000, ',');
  g_autofree char *text = g_strconcat ("1,", digits, commas, "\n2,12", NULL);
  g_autoptr (InfCsv) csv = parse ("a.csv", text, FALSE);

  g_assert_true (csv->lacks_rows && csv->lacks_columns && csv->lacks_text);
  g_assert_cmpuint (csv->rows->len, ==, 1);
  g_assert_cmpuint (csv->n_columns, ==, INF_CSV_MAX_COLUMNS);
  g_assert_null (csv->columns[1].numbers);
}

static void
test_no_table (void)
{
  g_assert_null (parse ("a.txt", "1,2\n", TRUE));
  g_assert_null (parse ("a.csv", "x,y\n", TRUE));
  g_assert_null (parse ("a.csv", "1,2", FALSE));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/csv/quotes", test_quotes);
  g_test_add_func ("/csv/numbers-without-header", test_numbers_without_header);
  g_test_add_func ("/csv/limits", test_limits);
  g_test_add_func ("/csv/no-table", test_no_table);
  return g_test_run ();
}
