#include "fake-peers.h"

#include "discovery/gossip/swim/inf-verify-cache.h"

typedef struct
{
  FakePeers *peers;
  InfVerifyCache *verify_cache;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->peers = fake_peers_new (3);
  fixture->verify_cache = inf_verify_cache_new (inf_membership_get_grid (fixture->peers->founder));
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_verify_cache_unref (fixture->verify_cache);
  fake_peers_free (fixture->peers);
}

static GBytes *
copy_of (GBytes *bytes, gsize flipped)
{
  gsize size;
  guint8 *data = g_memdup2 (g_bytes_get_data (bytes, &size), g_bytes_get_size (bytes));

  if (flipped > 0)
    data[flipped] ^= 1;
  return g_bytes_new_take (data, size);
}

static InfPeerRecord *
prove (Fixture *fixture, GBytes *bytes)
{
  g_autoptr (InfPeerRecord) read = inf_verify_cache_read_record (fixture->verify_cache, bytes);

  return read ? inf_verify_cache_check_record (fixture->verify_cache, read) : NULL;
}

static void
test_items_are_verified_once (Fixture *fixture, gconstpointer data)
{
  GBytes *record_bytes = inf_peer_record_get_bytes (fixture->peers->records[0]);
  GBytes *certificate_bytes = fixture->peers->certificates[0]->bytes;
  g_autoptr (GBytes) record_copy = copy_of (record_bytes, 0);
  g_autoptr (GBytes) certificate_copy = copy_of (certificate_bytes, 0);
  g_autoptr (InfPeerRecord) record = prove (fixture, record_bytes);
  g_autoptr (InfPeerRecord) same_record = prove (fixture, record_copy);
  g_autoptr (InfCertificate) certificate
      = inf_verify_cache_check_certificate (fixture->verify_cache, certificate_bytes);
  g_autoptr (InfCertificate) same_certificate
      = inf_verify_cache_check_certificate (fixture->verify_cache, certificate_copy);

  g_assert_nonnull (record);
  g_assert_true (record == same_record);
  g_assert_nonnull (certificate);
  g_assert_true (certificate == same_certificate);
  g_assert_cmpuint (inf_verify_cache_count_verified (fixture->verify_cache), ==, 2);
}

static void
test_forgeries_are_never_cached (Fixture *fixture, gconstpointer data)
{
  GBytes *record_bytes = inf_peer_record_get_bytes (fixture->peers->records[0]);
  GBytes *certificate_bytes = fixture->peers->certificates[0]->bytes;

  /* Try the forgeries first with an empty cache, then with the genuine items cached. */
  for (guint round = 0; round < 2; round++)
    {
      g_autoptr (InfPeerRecord) true_record = round == 0 ? NULL : prove (fixture, record_bytes);
      g_autoptr (InfCertificate) true_certificate
          = round == 0
                ? NULL
                : inf_verify_cache_check_certificate (fixture->verify_cache, certificate_bytes);
      for (gsize i = 1; i < g_bytes_get_size (record_bytes); i++)
        {
          g_autoptr (GBytes) forged = copy_of (record_bytes, i);
          g_assert_null (prove (fixture, forged));
        }
      for (gsize i = 1; i < g_bytes_get_size (certificate_bytes); i++)
        {
          g_autoptr (GBytes) forged = copy_of (certificate_bytes, i);
          g_assert_null (inf_verify_cache_check_certificate (fixture->verify_cache, forged));
        }
    }
}

static void
test_unused_items_are_evicted (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfPeerRecord) used = NULL;
  guint n_before;

  for (guint32 sequence = 2; sequence < 2000; sequence++)
    {
      g_autoptr (InfPeerRecord) record = fake_peers_sign (fixture->peers, 0, 1, sequence);
      g_autoptr (InfPeerRecord) proven = prove (fixture, inf_peer_record_get_bytes (record));
      if (sequence == 2)
        used = inf_peer_record_ref (proven);
    }
  n_before = inf_verify_cache_count_verified (fixture->verify_cache);
  g_autoptr (InfPeerRecord) again = prove (fixture, inf_peer_record_get_bytes (used));
  g_assert_true (again == used);
  g_assert_cmpuint (inf_verify_cache_count_verified (fixture->verify_cache), ==, n_before);
  g_autoptr (InfPeerRecord) unused = fake_peers_sign (fixture->peers, 0, 1, 3);
  g_autoptr (InfPeerRecord) proven = prove (fixture, inf_peer_record_get_bytes (unused));
  g_assert_nonnull (proven);
  g_assert_cmpuint (inf_verify_cache_count_verified (fixture->verify_cache), ==, n_before + 1);
}

/* A cached item must not validate a different heartbeat or accusation, or a different key. */
static void
test_liveness_items_are_verified_once (Fixture *fixture, gconstpointer data)
{
  InfGrid *grid = inf_membership_get_grid (fixture->peers->founder);
  const InfPublicKey *key = inf_keypair_get_public_key (fixture->peers->keypairs[0]);
  const InfPublicKey *other = inf_keypair_get_public_key (fixture->peers->keypairs[1]);
  InfHeartbeat heartbeat;
  InfAccusation accusation;

  inf_verify_cache_enable_liveness (fixture->verify_cache, 1);
  inf_heartbeat_make (fixture->peers->keypairs[0], grid, 5, &heartbeat);
  g_assert_true (inf_verify_cache_check_heartbeat (fixture->verify_cache, &heartbeat, key));
  g_assert_true (inf_verify_cache_check_heartbeat (fixture->verify_cache, &heartbeat, key));
  g_assert_cmpuint (inf_verify_cache_count_verified (fixture->verify_cache), ==, 1);
  g_assert_false (inf_verify_cache_check_heartbeat (fixture->verify_cache, &heartbeat, other));
  heartbeat.incarnation++;
  g_assert_false (inf_verify_cache_check_heartbeat (fixture->verify_cache, &heartbeat, key));

  inf_accusation_make (fixture->peers->keypairs[0], grid, 77, 5, &accusation);
  guint n_before = inf_verify_cache_count_verified (fixture->verify_cache);
  g_assert_true (inf_verify_cache_check_accusation (fixture->verify_cache, &accusation, key));
  g_assert_true (inf_verify_cache_check_accusation (fixture->verify_cache, &accusation, key));
  g_assert_cmpuint (inf_verify_cache_count_verified (fixture->verify_cache), ==, n_before + 1);
  g_assert_false (inf_verify_cache_check_accusation (fixture->verify_cache, &accusation, other));
  accusation.subject++;
  g_assert_false (inf_verify_cache_check_accusation (fixture->verify_cache, &accusation, key));
}

#define ADD(path, func) g_test_add (path, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("/verify-cache/items-are-verified-once", test_items_are_verified_once);
  ADD ("/verify-cache/forgeries-are-never-cached", test_forgeries_are_never_cached);
  ADD ("/verify-cache/liveness-items-are-verified-once", test_liveness_items_are_verified_once);
  ADD ("/verify-cache/unused-items-are-evicted", test_unused_items_are_evicted);
  return g_test_run ();
}
