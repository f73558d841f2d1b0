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
      g_assert_cmpuint (read.versions[i], ==, inf_protocols_get_own ()->versions[i]);
      g_assert_cmpint (inf_protocols_compare (&read, i), ==, 0);
    }
}

static void
test_missing_protocol_defaults_to_version_1 (void)
{
  const guint8 links_only[] = { 3, 3 };
  InfProtocols read;

  inf_protocols_from_bytes (links_only, sizeof links_only, &read);
  g_assert_cmpuint (read.versions[INF_PROTOCOL_LINKS], ==, 3);
  g_assert_cmpuint (read.versions[INF_PROTOCOL_JOBS], ==, 1);
  inf_protocols_from_bytes (NULL, 0, &read);
  g_assert_cmpuint (read.versions[INF_PROTOCOL_LINKS], ==, 1);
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

  theirs.versions[INF_PROTOCOL_JOBS]++;
  g_assert_cmpint (inf_protocols_compare (&theirs, INF_PROTOCOL_JOBS), >, 0);
  theirs.versions[INF_PROTOCOL_JOBS] = 0;
  g_assert_cmpint (inf_protocols_compare (&theirs, INF_PROTOCOL_JOBS), <, 0);
}

/* 0.12.0 reads each pair of bytes as a range, and upgrades if the range is above its own. */
static void
test_old_node_is_told_to_upgrade (void)
{
  const guint8 of_0_12[] = { 1, 1, 4, 4, 2, 2, 2, 2 };
  guint8 sent[INF_PROTOCOLS_SIZE_BYTES];
  InfProtocols theirs;

  inf_protocols_from_bytes (of_0_12, sizeof of_0_12, &theirs);
  g_assert_cmpint (inf_protocols_compare (&theirs, INF_PROTOCOL_LINKS), ==, 0);
  g_assert_cmpint (inf_protocols_compare (&theirs, INF_PROTOCOL_JOBS), ==, -1);

  inf_protocols_to_bytes (inf_protocols_get_own (), sent);
  for (guint i = 0; i < INF_N_PROTOCOLS; i++)
    {
      g_assert_cmpuint (sent[2 * i], ==, inf_protocols_get_own ()->versions[i]);
      g_assert_cmpuint (sent[2 * i + 1], ==, sent[2 * i]);
    }
  g_assert_cmpuint (sent[2 * INF_PROTOCOL_JOBS], >, of_0_12[2 * INF_PROTOCOL_JOBS + 1]);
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
  g_test_add_func ("/protocols/old-node-is-told-to-upgrade", test_old_node_is_told_to_upgrade);
  return g_test_run ();
}
