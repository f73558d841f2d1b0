#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-heartbeat.h"

#include <string.h>

typedef struct
{
  InfKeypair *subject;
  InfGrid *grid;
  InfHeartbeat heartbeat;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->subject = inf_keypair_generate ();
  fixture->grid
      = inf_grid_create (inf_keypair_get_public_key (fixture->subject), NULL, "lab", NULL, 0, NULL);
  inf_heartbeat_make (fixture->subject, fixture->grid, 5, &fixture->heartbeat);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_keypair_unref (fixture->subject);
  inf_record_unref (fixture->grid);
}

static gboolean
verifies (Fixture *fixture, const InfHeartbeat *heartbeat)
{
  return inf_heartbeat_verify (heartbeat, fixture->grid,
                               inf_keypair_get_public_key (fixture->subject));
}

static void
test_round_trip (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GBytes) bytes = inf_heartbeat_encode (&fixture->heartbeat);
  InfHeartbeat read;

  g_assert_cmpuint (g_bytes_get_size (bytes), ==, INF_HEARTBEAT_SIZE_BYTES);
  g_assert_true (inf_heartbeat_decode (bytes, &read));
  g_assert_cmpuint (read.subject, ==, inf_peer_hint (inf_keypair_get_peer_id (fixture->subject)));
  g_assert_cmpuint (read.incarnation, ==, 5);
  g_assert_true (verifies (fixture, &read));
}

static void
test_tampering_is_detected (Fixture *fixture, gconstpointer data)
{
  InfHeartbeat changed = fixture->heartbeat;

  changed.incarnation++;
  g_assert_false (verifies (fixture, &changed));
  changed = fixture->heartbeat;
  changed.subject++;
  g_assert_false (verifies (fixture, &changed));
}

static void
test_malformed_is_refused (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GBytes) bytes = inf_heartbeat_encode (&fixture->heartbeat);
  InfHeartbeat read;

  for (gsize size = 0; size < INF_HEARTBEAT_SIZE_BYTES; size++)
    {
      g_autoptr (GBytes) part = g_bytes_new_from_bytes (bytes, 0, size);
      g_assert_false (inf_heartbeat_decode (part, &read));
    }
  guint8 copy[INF_HEARTBEAT_SIZE_BYTES];
  memcpy (copy, g_bytes_get_data (bytes, NULL), sizeof copy);
  copy[0] = INF_LIVENESS_ACCUSATION;
  g_autoptr (GBytes) other = g_bytes_new (copy, sizeof copy);
  g_assert_false (inf_heartbeat_decode (other, &read));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add ("/heartbeat/round-trip", Fixture, NULL, set_up, test_round_trip, tear_down);
  g_test_add ("/heartbeat/tampering-is-detected", Fixture, NULL, set_up, test_tampering_is_detected,
              tear_down);
  g_test_add ("/heartbeat/malformed-is-refused", Fixture, NULL, set_up, test_malformed_is_refused,
              tear_down);
  return g_test_run ();
}
