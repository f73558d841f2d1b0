#include "discovery/gossip/message/inf-datagram-seal.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"

#include <string.h>

typedef struct
{
  InfGrid *grid;
  InfKeypair *keypairs[2];
  InfSealer *sealers[2];
  guint64 sessions[2];
} Fixture;

static guint64
hint_of (const Fixture *fixture, guint number)
{
  return inf_peer_hint (inf_keypair_get_peer_id (fixture->keypairs[number]));
}

/* Starts a new session of one node and informs the other. */
static void
start (Fixture *fixture, guint number, guint64 session)
{
  g_clear_pointer (&fixture->sealers[number], inf_sealer_free);
  fixture->sealers[number] = inf_sealer_new (fixture->keypairs[number], fixture->grid, session);
  fixture->sessions[number] = session;
  for (guint i = 0; i < 2; i++)
    if (fixture->sealers[i])
      inf_sealer_learn_session (fixture->sealers[i], hint_of (fixture, 1 - i),
                                fixture->sessions[1 - i]);
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  for (guint i = 0; i < 2; i++)
    fixture->keypairs[i] = inf_keypair_generate ();
  fixture->grid = inf_grid_create (inf_keypair_get_public_key (fixture->keypairs[0]), NULL, "lab",
                                   NULL, 0, NULL);
  for (guint i = 0; i < 2; i++)
    start (fixture, i, 100);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  for (guint i = 0; i < 2; i++)
    {
      inf_sealer_free (fixture->sealers[i]);
      inf_keypair_unref (fixture->keypairs[i]);
    }
  inf_record_unref (fixture->grid);
}

static const InfPublicKey *
find_key (guint64 hint, gpointer data)
{
  const Fixture *fixture = data;

  for (guint i = 0; i < 2; i++)
    if (inf_peer_hint (inf_keypair_get_peer_id (fixture->keypairs[i])) == hint)
      return inf_keypair_get_public_key (fixture->keypairs[i]);
  return NULL;
}

static GBytes *
seal_for (Fixture *fixture, guint recipient)
{
  g_autoptr (GBytes) payload = g_bytes_new_static ("payload", 7);

  return inf_sealer_seal (fixture->sealers[0],
                          inf_keypair_get_public_key (fixture->keypairs[recipient]), payload);
}

static gboolean
opens (Fixture *fixture, InfSealer *sealer, GBytes *datagram)
{
  g_auto (InfOpened) opened = { 0 };

  if (!inf_sealer_open (sealer, g_bytes_get_data (datagram, NULL), g_bytes_get_size (datagram),
                        find_key, fixture, &opened))
    return FALSE;
  g_assert_cmpmem (g_bytes_get_data (opened.payload, NULL), g_bytes_get_size (opened.payload),
                   "payload", 7);
  g_assert_cmpuint (opened.sender_hint, ==,
                    inf_peer_hint (inf_keypair_get_peer_id (fixture->keypairs[0])));
  return TRUE;
}

static void
test_opens_once_for_its_recipient (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GBytes) datagram = seal_for (fixture, 1);

  g_assert_cmpuint (g_bytes_get_size (datagram), ==, 7 + INF_SEAL_OVERHEAD_BYTES);
  g_assert_true (opens (fixture, fixture->sealers[1], datagram));
  g_assert_false (opens (fixture, fixture->sealers[1], datagram));
}

static void
test_reordered_datagrams_open_once (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GPtrArray) datagrams = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);

  for (guint i = 0; i < 100; i++)
    g_ptr_array_add (datagrams, seal_for (fixture, 1));
  g_assert_true (opens (fixture, fixture->sealers[1], g_ptr_array_index (datagrams, 99)));
  g_assert_true (opens (fixture, fixture->sealers[1], g_ptr_array_index (datagrams, 40)));
  g_assert_false (opens (fixture, fixture->sealers[1], g_ptr_array_index (datagrams, 40)));
  g_assert_false (opens (fixture, fixture->sealers[1], g_ptr_array_index (datagrams, 10)));
  g_assert_true (opens (fixture, fixture->sealers[1], g_ptr_array_index (datagrams, 98)));
}

static void
test_no_replay_after_sender_restart (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GBytes) old = seal_for (fixture, 1);

  start (fixture, 0, 101);
  g_autoptr (GBytes) new = seal_for (fixture, 1);
  g_assert_true (opens (fixture, fixture->sealers[1], new));
  g_assert_false (opens (fixture, fixture->sealers[1], old));
}

/* This also covers a crash, because no state is saved from the previous session. */
static void
test_no_replay_after_recipient_restart (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GBytes) unseen = seal_for (fixture, 1);
  g_autoptr (GBytes) seen = seal_for (fixture, 1);

  g_assert_true (opens (fixture, fixture->sealers[1], seen));
  start (fixture, 1, 101);
  g_assert_false (opens (fixture, fixture->sealers[1], seen));
  g_assert_false (opens (fixture, fixture->sealers[1], unseen));
  g_autoptr (GBytes) new = seal_for (fixture, 1);
  g_assert_true (opens (fixture, fixture->sealers[1], new));
}

/* An attacker must not be able to make a node seal datagrams for a peer's old session. */
static void
test_older_session_is_ignored (Fixture *fixture, gconstpointer data)
{
  inf_sealer_learn_session (fixture->sealers[0], hint_of (fixture, 1), 99);
  g_autoptr (GBytes) datagram = seal_for (fixture, 1);
  g_assert_true (opens (fixture, fixture->sealers[1], datagram));
}

static gboolean
is_taken (Fixture *fixture, GBytes *first_contact)
{
  g_auto (InfOpened) opened = { 0 };

  return inf_sealer_open (fixture->sealers[1], g_bytes_get_data (first_contact, NULL),
                          g_bytes_get_size (first_contact), find_key, fixture, &opened)
         && inf_sealer_is_new (fixture->sealers[1], &opened)
         && inf_sealer_accept_first (fixture->sealers[1], &opened,
                                     inf_keypair_get_public_key (fixture->keypairs[0]));
}

static void
test_no_first_contact_replay_after_restart (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GBytes) payload = g_bytes_new_static ("payload", 7);
  g_autoptr (GBytes) first_contact = inf_sealer_seal_first (fixture->sealers[0], payload);

  g_assert_true (is_taken (fixture, first_contact));
  g_assert_false (is_taken (fixture, first_contact));
  g_autoptr (GPtrArray) windows = inf_record_list_new ();
  inf_sealer_save_windows (fixture->sealers[1], windows);
  start (fixture, 1, 101);
  inf_sealer_restore_windows (fixture->sealers[1], windows);
  g_assert_false (is_taken (fixture, first_contact));
}

static void
test_wrong_recipient_or_grid_fails (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GBytes) datagram = seal_for (fixture, 1);
  g_autoptr (InfKeypair) third = inf_keypair_generate ();
  g_autoptr (InfSealer) member = inf_sealer_new (third, fixture->grid, 1);
  g_autoptr (InfGrid) other_grid = inf_grid_create (
      inf_keypair_get_public_key (fixture->keypairs[0]), NULL, "other", NULL, 0, NULL);
  g_autoptr (InfSealer) elsewhere = inf_sealer_new (fixture->keypairs[1], other_grid, 1);

  g_assert_false (opens (fixture, member, datagram));
  g_assert_false (opens (fixture, elsewhere, datagram));
  g_assert_false (opens (fixture, fixture->sealers[0], datagram));
}

static void
test_bit_flips_are_detected (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GBytes) datagram = seal_for (fixture, 1);
  gsize size = g_bytes_get_size (datagram);

  for (gsize i = 0; i < size * 8; i++)
    {
      guint8 *damaged = g_memdup2 (g_bytes_get_data (datagram, NULL), size);
      damaged[i / 8] ^= (guint8)(1u << (i % 8));
      g_autoptr (GBytes) flipped = g_bytes_new_take (damaged, size);
      g_assert_false (opens (fixture, fixture->sealers[1], flipped));
    }
  for (gsize length = 0; length < size; length++)
    {
      g_autoptr (GBytes) cut = g_bytes_new_from_bytes (datagram, 0, length);
      g_assert_false (opens (fixture, fixture->sealers[1], cut));
    }
}

/* Every member has the grid key, so only the signature authenticates a first contact. */
static void
test_first_contact_needs_its_senders_signature (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GBytes) payload = g_bytes_new_static ("payload", 7);
  g_autoptr (GBytes) datagram = inf_sealer_seal_first (fixture->sealers[0], payload);
  g_auto (InfOpened) opened = { 0 };
  const InfPublicKey *sender = inf_keypair_get_public_key (fixture->keypairs[0]);
  const InfPublicKey *other = inf_keypair_get_public_key (fixture->keypairs[1]);

  g_assert_true (inf_sealer_open (fixture->sealers[1], g_bytes_get_data (datagram, NULL),
                                  g_bytes_get_size (datagram), find_key, fixture, &opened));
  g_assert_true (opened.is_first_contact);
  g_assert_false (inf_sealer_accept_first (fixture->sealers[1], &opened, other));
  opened.signature[3] ^= 1;
  g_assert_false (inf_sealer_accept_first (fixture->sealers[1], &opened, sender));
  opened.signature[3] ^= 1;
  g_assert_true (inf_sealer_accept_first (fixture->sealers[1], &opened, sender));
  g_assert_false (inf_sealer_accept_first (fixture->sealers[1], &opened, sender));
}

static void
add (const char *path, void (*test) (Fixture *, gconstpointer))
{
  g_test_add (path, Fixture, NULL, set_up, test, tear_down);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  add ("/datagram-seal/opens-once-for-its-recipient", test_opens_once_for_its_recipient);
  add ("/datagram-seal/reordered-datagrams-open-once", test_reordered_datagrams_open_once);
  add ("/datagram-seal/no-replay-after-sender-restart", test_no_replay_after_sender_restart);
  add ("/datagram-seal/no-replay-after-recipient-restart", test_no_replay_after_recipient_restart);
  add ("/datagram-seal/older-session-is-ignored", test_older_session_is_ignored);
  add ("/datagram-seal/no-first-contact-replay-after-restart",
       test_no_first_contact_replay_after_restart);
  add ("/datagram-seal/wrong-recipient-or-grid-fails", test_wrong_recipient_or_grid_fails);
  add ("/datagram-seal/bit-flips-are-detected", test_bit_flips_are_detected);
  add ("/datagram-seal/first-contact-needs-its-senders-signature",
       test_first_contact_needs_its_senders_signature);
  return g_test_run ();
}
