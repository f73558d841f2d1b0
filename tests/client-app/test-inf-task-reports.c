#include "client-app/reports/inf-fetch-tally.h"
#include "client-app/reports/inf-ping-matrix.h"

#include <string.h>

#define LINE(second, fields)                                                                       \
  "{\"url\": \"http://a/\", " fields ", \"time\": \"2026-01-01T00:00:" second                      \
  "Z\", \"host\": \"elm\"}\n"

/* @json uses single quotes in place of double quotes. */
static InfPingMatrix *
parse (const char *json)
{
  g_autofree char *text = g_strdelimit (g_strdup (json), "'", '"');

  return inf_ping_matrix_parse (text, strlen (text));
}

static void
test_slowest_pair (void)
{
  g_autoptr (InfPingMatrix) matrix
      = parse ("{'hosts': ['oak', 'oak', 'elm'], 'sizes_bytes': [1, 16, 256], 'pairs': ["
               "{'ranks': [0, 1], 'round_trip_s': [1e-06, 2, 3]},"
               "{'ranks': [0, 2], 'round_trip_s': [5, 6, null]},"
               "{'ranks': [1, 2], 'round_trip_s': [4, 7, 9]}]}");

  g_assert_cmpuint (matrix->hosts->len, ==, 2);
  g_assert_cmpfloat (matrix->shortest.round_trip_s[1][0], ==, 5);
  g_assert_cmpfloat (matrix->shortest.best_s, ==, 5);
  g_assert_cmpuint (matrix->longest.size_bytes, ==, 16);
  g_assert_cmpfloat (matrix->longest.round_trip_s[0][1], ==, 7);
}

static void
test_many_hosts (void)
{
  g_autoptr (GString) json = g_string_new (
      "{'sizes_bytes': [1], 'pairs': [{'ranks': [0, 99], 'round_trip_s': [1]}], 'hosts': ['0'");

  for (guint i = 1; i < 100; i++)
    g_string_append_printf (json, ", '%u'", i);
  g_autoptr (InfPingMatrix) matrix = parse (g_string_append (json, "]}")->str);
  g_assert_true (matrix->is_truncated);
  g_assert_cmpuint (matrix->hosts->len, ==, INF_PING_MATRIX_MAX_HOSTS);
}

static void
test_other_files (void)
{
  g_autoptr (InfFetchTally) tally = inf_fetch_tally_new ();

  g_assert_null (parse (
      "{'hosts': ['oak'], 'sizes_bytes': [1], 'pairs': [{'ranks': [0, 1], 'round_trip_s': [1]}]}"));
  g_assert_null (parse ("{'hosts': [1], 'pairs': [2]}"));
  g_assert_false (inf_fetch_tally_feed (tally, "{}\n", 3));
}

static void
test_split_lines (void)
{
  static const char *const lines[] = {
    LINE ("50.000", "\"status\": 200"),
    LINE ("00.000", "\"status\": 404"),
    LINE ("00.100", "\"error\": \"no, \\\"status\\\": 200\""),
    "{\"url\": \"cut off",
  };
  g_autoptr (InfFetchTally) tally = inf_fetch_tally_new ();
  gint64 span_us;

  for (guint i = 0; i < G_N_ELEMENTS (lines); i++)
    for (const char *c = lines[i]; *c; c++)
      g_assert_true (inf_fetch_tally_feed (tally, c, 1));
  g_assert_cmpuint (tally->times_us->len, ==, 3);
  g_assert_cmpuint (tally->n_failed, ==, 2);
  g_autoptr (InfSeries) rates = inf_fetch_tally_make_rates (tally, &span_us);
  g_assert_cmpint (span_us / G_USEC_PER_SEC, ==, 50);
  g_assert_cmpfloat_with_epsilon (inf_series_get_value (rates, 0), 4, 0.01);
  g_assert_cmpfloat_with_epsilon (inf_series_get_latest (rates), 2, 0.01);
}

static void
test_many_failures (void)
{
  static const char line[] = LINE ("00.000", "\"status\": 500");
  g_autoptr (InfFetchTally) tally = inf_fetch_tally_new ();

  for (guint i = 0; i < 200000; i++)
    g_assert_true (inf_fetch_tally_feed (tally, line, strlen (line)));
  g_assert_cmpuint (tally->n_failed, ==, 200000);
  g_assert_cmpuint (tally->failures->len, ==, INF_FETCH_TALLY_MAX_FAILURES);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/task-reports/slowest-pair", test_slowest_pair);
  g_test_add_func ("/task-reports/many-hosts", test_many_hosts);
  g_test_add_func ("/task-reports/other-files", test_other_files);
  g_test_add_func ("/task-reports/split-lines", test_split_lines);
  g_test_add_func ("/task-reports/many-failures", test_many_failures);
  return g_test_run ();
}
