#include "common/inf-protocols.h"

static void
test_round_trip (void)
{
  guint8 bytes[INF_PROTOCOLS_SIZE_BYTES];
  InfProtocols read;

  inf_protocols_to_bytes (inf_protocols_get_own (), bytes);
  inf_protocols_from_bytes (bytes, sizeof bytes, &read);
  for (guint i = 0; i < INF_N_PROTOCOLS; i++)
    {
      g_assert_cmpuint (read.newest[i], ==, inf_protocols_get_own ()->newest[i]);
      g_assert_cmpint (inf_protocols_compare (&read, i), ==, 0);
    }
}

static void
test_missing_protocol_defaults_to_version_1 (void)
{
  const guint8 links_only[] = { 2, 3 };
  InfProtocols read;

  inf_protocols_from_bytes (links_only, sizeof links_only, &read);
  g_assert_cmpuint (read.oldest[INF_PROTOCOL_LINKS], ==, 2);
  g_assert_cmpuint (read.newest[INF_PROTOCOL_LINKS], ==, 3);
  g_assert_cmpuint (read.newest[INF_PROTOCOL_JOBS], ==, 1);
  inf_protocols_from_bytes (NULL, 0, &read);
  g_assert_cmpuint (read.newest[INF_PROTOCOL_LINKS], ==, 1);
}

static void
test_ignores_unknown_protocols (void)
{
  guint8 bytes[INF_PROTOCOLS_SIZE_BYTES + 2] = { 0 };
  InfProtocols read;

  inf_protocols_to_bytes (inf_protocols_get_own (), bytes);
  inf_protocols_from_bytes (bytes, sizeof bytes, &read);
  g_assert_cmpint (inf_protocols_compare (&read, INF_PROTOCOL_JOBS), ==, 0);
}

static void
test_reports_which_side_is_too_old (void)
{
  InfProtocols theirs = *inf_protocols_get_own ();

  theirs.newest[INF_PROTOCOL_JOBS]++;
  g_assert_cmpint (inf_protocols_compare (&theirs, INF_PROTOCOL_JOBS), ==, 0);
  theirs.oldest[INF_PROTOCOL_JOBS] = theirs.newest[INF_PROTOCOL_JOBS];
  g_assert_cmpint (inf_protocols_compare (&theirs, INF_PROTOCOL_JOBS), >, 0);
  theirs.oldest[INF_PROTOCOL_JOBS] = theirs.newest[INF_PROTOCOL_JOBS] = 0;
  g_assert_cmpint (inf_protocols_compare (&theirs, INF_PROTOCOL_JOBS), <, 0);
}

/* Its hosts report links and the files of failed tasks in another way. */
static void
test_runs_no_jobs_with_0_11 (void)
{
  const guint8 advertised[] = { 1, 1, 3, 3, 2, 2, 2, 2 };
  InfProtocols theirs;

  inf_protocols_from_bytes (advertised, sizeof advertised, &theirs);
  g_assert_cmpint (inf_protocols_compare (&theirs, INF_PROTOCOL_LINKS), ==, 0);
  g_assert_cmpint (inf_protocols_compare (&theirs, INF_PROTOCOL_JOBS), <, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/protocols/round-trip", test_round_trip);
  g_test_add_func ("/protocols/missing-protocol-defaults-to-version-1",
                   test_missing_protocol_defaults_to_version_1);
  g_test_add_func ("/protocols/ignores-unknown-protocols", test_ignores_unknown_protocols);
  g_test_add_func ("/protocols/reports-which-side-is-too-old", test_reports_which_side_is_too_old);
  g_test_add_func ("/protocols/runs-no-jobs-with-0-11", test_runs_no_jobs_with_0_11);
  return g_test_run ();
}
