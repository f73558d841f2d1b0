#include "tasks/ping/inf-ping-report.h"

#include <glib.h>
#include <stdlib.h>

typedef void (*Write) (const InfPingReport *report, FILE *file);

static void
write_report (const InfPingReport *report, Write write, char **ret_text)
{
  size_t length;
  FILE *file = open_memstream (ret_text, &length);

  write (report, file);
  fclose (file);
}

static const char hosts[3][INF_PING_HOST_SIZE] = { "oak", "elm", "\"ash\"" };

static void
test_names_the_slowest (void)
{
  InfPingPair pairs[] = { { 0, 1, { 1e-3f, 2e-3f } },
                          { 0, 2, { 5e-3f, 6e-3f } },
                          { 1, 2, { 2e-3f, 2e-3f, 3e-3f } } };
  InfPingReport report = { .n_ranks = 3, .hosts = hosts, .pairs = pairs, .n_pairs = 3 };
  g_autofree char *text = NULL;

  write_report (&report, inf_ping_report_write_text, &text);
  g_assert_nonnull (strstr (text, "3 ranks on 3 hosts, 3 pairs"));
  g_assert_nonnull (strstr (text, "    1 B     2000.0       5000.0"));
  g_assert_nonnull (strstr (text, "Slowest pairs at 1 B\n"
                                  "        5000.0 µs         0.00 MiB/s   "
                                  "oak (rank 0) - \"ash\" (rank 2)\n"));
}

/* There are more pairs than the report lists, and the slowest are in the middle. */
static void
test_lists_ten_of_many (void)
{
  InfPingPair pairs[45];
  char names[10][INF_PING_HOST_SIZE] = { "" };
  InfPingReport report
      = { .n_ranks = 10, .hosts = (const char (*)[INF_PING_HOST_SIZE])names, .pairs = pairs };
  g_autofree char *text = NULL;
  int n_listed = 0;

  for (int i = 0; i < 10; i++)
    g_snprintf (names[i], sizeof names[i], "host-%d", i);
  for (int i = 0; i < 10; i++)
    for (int j = i + 1; j < 10; j++, report.n_pairs++)
      pairs[report.n_pairs] = (InfPingPair){ i, j, { i == 4 ? (float)j : 0.5f } };
  write_report (&report, inf_ping_report_write_text, &text);
  for (const char *c = text; (c = strstr (c, " - host-")); c++)
    n_listed++;
  g_assert_cmpint (n_listed, ==, 10);
  g_assert_true (strstr (text, "host-4 (rank 4) - host-9")
                 < strstr (text, "host-4 (rank 4) - host-5"));
}

static void
test_json (void)
{
  InfPingPair pairs[] = { { 0, 1, { 0.5f, 0.25f } } };
  InfPingReport report = { .n_ranks = 3,
                           .hosts = hosts,
                           .pairs = pairs,
                           .n_pairs = 1,
                           .collective_s[INF_PING_GATHER] = { 2 } };
  g_autofree char *text = NULL;

  write_report (&report, inf_ping_report_write_json, &text);

  g_assert_cmpstr (
      text, ==,
      "{\"hosts\": [\"oak\", \"elm\", \"\\\"ash\\\"\"],\n"
      "\"sizes_bytes\": [1, 16, 256, 4096, 65536, 1048576, 16777216],\n"
      "\"pairs\": [\n"
      "{\"ranks\": [0, 1], \"round_trip_s\": [0.5, 0.25, null, null, null, null, null]}],\n"
      "\"collectives_s\": {\n"
      "\"broadcast\": [null, null, null, null, null, null, null],\n"
      "\"scatter\": [null, null, null, null, null, null, null],\n"
      "\"gather\": [2, null, null, null, null, null, null],\n"
      "\"reduce\": [null, null, null, null, null, null, null],\n"
      "\"allreduce\": [null, null, null, null, null, null, null]}}\n");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/ping-report/names-the-slowest", test_names_the_slowest);
  g_test_add_func ("/ping-report/lists-ten-of-many", test_lists_ten_of_many);
  g_test_add_func ("/ping-report/json", test_json);
  return g_test_run ();
}
