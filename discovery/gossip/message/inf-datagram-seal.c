#include "discovery/gossip/message/inf-datagram-seal.h"

#include "common/inf-little-endian.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-replay-window.h"

#include <sodium.h>
#include <string.h>

/* Datagram layout, with sizes in bytes:
 *
 *   session 8 | counter 8 | masked { type 1 | sender's hint 8 } | sealed payload | tag 16
 *
 * The session number identifies one run of the sender and increases with every start. The hint
 * is the first eight bytes of the sender's ID. The mask is a key stream derived from the grid
 * key, so outsiders cannot see the sender or the type.
 *
 * The payload is sealed (encrypted and authenticated) with XChaCha20-Poly1305, normally under a
 * pairwise key derived by X25519 from the two identities. Nodes that don't know each other yet
 * use a first-contact key derived from the grid key. Every member has that key, so a
 * first-contact datagram also ends with the sender's signature.
 *
 * Multicasts use the first-contact key too. They end with one tag per recipient, computed with
 * the pairwise key, and the number of tags. This "authenticator" (Castro and Liskov 1999,
 * section 5.2) is much faster to verify than a signature.
 *
 * The associated data of a pairwise payload includes the recipient's session number, which is
 * not transmitted. Datagrams sealed for an earlier session therefore fail to decrypt, and no
 * replay state has to survive a crash. Within a session, a sliding window per sender detects
 * replays.
 *
 * The nonce consists of the session, the counter and the sender's hint. A nonce is therefore
 * never reused with a key, and the two directions never collide. */
#define HEADER_SIZE_BYTES 25
#define STATEMENT_SIZE_BYTES (HEADER_SIZE_BYTES + 8)
#define TYPE_PAIRWISE 1
#define TYPE_FIRST_CONTACT 2
#define TYPE_MULTICAST 3
#define FIRST_CONTEXT "infinity first contact"
#define KEY_SIZE_BYTES crypto_aead_xchacha20poly1305_ietf_KEYBYTES
#define NONCE_SIZE_BYTES crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define TAG_SIZE_BYTES crypto_aead_xchacha20poly1305_ietf_ABYTES

G_STATIC_ASSERT (INF_SEAL_OVERHEAD_BYTES == HEADER_SIZE_BYTES + TAG_SIZE_BYTES);
G_STATIC_ASSERT (KEY_SIZE_BYTES == crypto_stream_xchacha20_KEYBYTES);
G_STATIC_ASSERT (NONCE_SIZE_BYTES == crypto_stream_xchacha20_NONCEBYTES);
G_STATIC_ASSERT (NONCE_SIZE_BYTES == 24);

typedef struct
{
  guint64 hint;
  gboolean has_key;
  InfPublicKey public_key;
  guint8 key[KEY_SIZE_BYTES];
  guint64 session; /* the peer's newest known session number */
  InfReplayWindow window;
} PeerState;

struct _InfSealer
{
  InfKeypair *keypair;
  InfGrid *grid;
  guint64 own_hint;
  guint64 session;
  guint64 counter;
  guint8 x25519_secret[crypto_scalarmult_SCALARBYTES];
  guint8 mask_key[KEY_SIZE_BYTES];
  guint8 first_key[KEY_SIZE_BYTES];
  GHashTable *peers; /* short peer ID (hint) → PeerState */
};

static void
peer_free (gpointer data)
{
  sodium_memzero (data, sizeof (PeerState));
  g_free (data);
}

static void
derive (const InfGrid *grid, const char *purpose, guint8 ret_key[KEY_SIZE_BYTES])
{
  crypto_generichash (ret_key, KEY_SIZE_BYTES, (const guint8 *)purpose, strlen (purpose), grid->key,
                      INF_GRID_KEY_SIZE_BYTES);
}

/**
 * inf_sealer_new:
 * @session: a number that identifies this run; must be greater than in every earlier run of this
 *   node, or nonces will be reused
 *
 * Returns: (transfer full): a new sealer
 */
InfSealer *
inf_sealer_new (InfKeypair *keypair, InfGrid *grid, guint64 session)
{
  InfSealer *sealer = g_new0 (InfSealer, 1);

  sealer->keypair = inf_keypair_ref (keypair);
  sealer->grid = inf_record_ref (grid);
  sealer->own_hint = inf_peer_hint (inf_keypair_get_peer_id (keypair));
  sealer->session = session;
  crypto_sign_ed25519_sk_to_curve25519 (sealer->x25519_secret,
                                        inf_keypair_get_secret_key (keypair));
  derive (grid, "infinity datagram mask", sealer->mask_key);
  derive (grid, "infinity first contact", sealer->first_key);
  sealer->peers = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, peer_free);
  return sealer;
}

void
inf_sealer_free (InfSealer *sealer)
{
  if (!sealer)
    return;
  inf_keypair_unref (sealer->keypair);
  inf_record_unref (sealer->grid);
  g_hash_table_unref (sealer->peers);
  sodium_memzero (sealer, sizeof *sealer);
  g_free (sealer);
}

static PeerState *
get_peer (InfSealer *sealer, guint64 hint)
{
  PeerState *peer = g_hash_table_lookup (sealer->peers, &hint);

  if (peer)
    return peer;
  peer = g_new0 (PeerState, 1);
  peer->hint = hint;
  g_hash_table_insert (sealer->peers, &peer->hint, peer);
  return peer;
}

/* Computes and caches the key that this node shares with the owner of @other. The key is a hash
 * of the X25519 shared secret and both public keys in a fixed order, keyed with the grid key.
 * Fails if @other is not a point in the curve's prime-order subgroup. */
static gboolean
prepare_key (InfSealer *sealer, PeerState *peer, const InfPublicKey *other)
{
  guint8 x25519_public[crypto_scalarmult_BYTES];
  struct
  {
    guint8 shared[crypto_scalarmult_BYTES];
    InfPublicKey first, second;
  } material;
  const InfPublicKey *own = inf_keypair_get_public_key (sealer->keypair);
  gboolean own_is_first = memcmp (own, other, sizeof *own) < 0;

  if (peer->has_key && memcmp (&peer->public_key, other, sizeof *other) == 0)
    return TRUE;
  if (crypto_sign_ed25519_pk_to_curve25519 (x25519_public, other->bytes) != 0
      || crypto_scalarmult (material.shared, sealer->x25519_secret, x25519_public) != 0)
    return FALSE;
  material.first = own_is_first ? *own : *other;
  material.second = own_is_first ? *other : *own;
  crypto_generichash (peer->key, sizeof peer->key, (const guint8 *)&material, sizeof material,
                      sealer->grid->key, INF_GRID_KEY_SIZE_BYTES);
  sodium_memzero (&material, sizeof material);
  peer->public_key = *other;
  peer->has_key = TRUE;
  return TRUE;
}

static void
make_nonce (const guint8 header[16], guint64 hint, guint8 ret_nonce[NONCE_SIZE_BYTES])
{
  memcpy (ret_nonce, header, 16);
  inf_le_write (ret_nonce + 16, 8, hint);
}

/* Encrypts or decrypts the type and sender fields of @header by XORing them with a key stream. */
static void
apply_mask (const InfSealer *sealer, guint8 header[HEADER_SIZE_BYTES])
{
  guint8 nonce[NONCE_SIZE_BYTES];

  make_nonce (header, 0, nonce);
  crypto_stream_xchacha20_xor (header + 16, header + 16, HEADER_SIZE_BYTES - 16, nonce,
                               sealer->mask_key);
}

/* Builds the associated data, which the tag authenticates along with the payload. */
static void
make_associated_data (const guint8 header[HEADER_SIZE_BYTES], guint64 recipient_session,
                      guint8 ret_statement[STATEMENT_SIZE_BYTES])
{
  memcpy (ret_statement, header, HEADER_SIZE_BYTES);
  inf_le_write (ret_statement + HEADER_SIZE_BYTES, 8, recipient_session);
}

/* Continues with the number @session, if it is higher than this node's current one. */
void
inf_sealer_raise_session (InfSealer *sealer, guint64 session)
{
  sealer->session = MAX (sealer->session, session);
}

/**
 * inf_sealer_learn_session:
 *
 * Stores the number of the current run (session) of the peer with the short ID @hint. The peer can
 * decrypt only datagrams that were encrypted for its current session. Numbers lower than the known
 * one are ignored.
 */
void
inf_sealer_learn_session (InfSealer *sealer, guint64 hint, guint64 session)
{
  PeerState *peer = get_peer (sealer, hint);

  peer->session = MAX (peer->session, session);
}

static void
write_header (const InfSealer *sealer, guint8 type, guint64 counter,
              guint8 ret_header[HEADER_SIZE_BYTES])
{
  inf_le_write (ret_header, 8, sealer->session);
  inf_le_write (ret_header + 8, 8, counter);
  ret_header[16] = type;
  inf_le_write (ret_header + 17, 8, sealer->own_hint);
}

static GBytes *
seal (InfSealer *sealer, guint8 type, const guint8 *key, guint64 recipient_session, guint64 counter,
      const guint8 *payload, gsize payload_size)
{
  gsize size = HEADER_SIZE_BYTES + payload_size + TAG_SIZE_BYTES;
  guint8 *data = g_malloc (size);
  guint8 nonce[NONCE_SIZE_BYTES], statement[STATEMENT_SIZE_BYTES];

  write_header (sealer, type, counter, data);
  make_nonce (data, sealer->own_hint, nonce);
  make_associated_data (data, recipient_session, statement);
  crypto_aead_xchacha20poly1305_ietf_encrypt (data + HEADER_SIZE_BYTES, NULL, payload, payload_size,
                                              statement, sizeof statement, NULL, nonce, key);
  apply_mask (sealer, data);
  return g_bytes_new_take (data, size);
}

/**
 * inf_sealer_seal:
 *
 * Encrypts @payload with the key that only this node and @recipient share.
 *
 * Returns: (transfer full) (nullable): a datagram %INF_SEAL_OVERHEAD_BYTES longer than @payload, or
 *   %NULL if @recipient is not a valid key
 */
GBytes *
inf_sealer_seal (InfSealer *sealer, const InfPublicKey *recipient, GBytes *payload)
{
  InfPeerId id;
  gsize size;
  const guint8 *data = g_bytes_get_data (payload, &size);

  inf_peer_id_of_key (recipient, &id);
  PeerState *peer = get_peer (sealer, inf_peer_hint (&id));
  if (!prepare_key (sealer, peer, recipient))
    return NULL;
  return seal (sealer, TYPE_PAIRWISE, peer->key, peer->session, ++sealer->counter, data, size);
}

/* Computes the tag that authenticates a multicast to one recipient. @header must be in
 * plaintext; see apply_mask(). */
static void
make_tag (const PeerState *other, const guint8 header[HEADER_SIZE_BYTES], guint64 recipient_session,
          const guint8 *payload, gsize payload_size, guint8 ret_tag[TAG_SIZE_BYTES])
{
  g_autofree guint8 *statement = g_malloc (STATEMENT_SIZE_BYTES + payload_size);
  guint8 nonce[NONCE_SIZE_BYTES];

  make_nonce (header, inf_le_read (header + 17, 8), nonce);
  make_associated_data (header, recipient_session, statement);
  memcpy (statement + STATEMENT_SIZE_BYTES, payload, payload_size);
  crypto_aead_xchacha20poly1305_ietf_encrypt (ret_tag, NULL, NULL, 0, statement,
                                              STATEMENT_SIZE_BYTES + payload_size, NULL, nonce,
                                              other->key);
}

/**
 * inf_sealer_seal_multicast:
 * @recipients: (element-type InfPublicKey): the members that should accept the datagram
 * @payload: the plaintext, which must not be empty
 *
 * Encrypts a datagram that every member can decrypt but only @recipients accept.
 *
 * Returns: (transfer full) (nullable): the datagram, or %NULL if it would exceed
 *   %INF_DATAGRAM_MAX_SIZE_BYTES
 */
GBytes *
inf_sealer_seal_multicast (InfSealer *sealer, const GPtrArray *recipients, GBytes *payload)
{
  guint8 header[HEADER_SIZE_BYTES],
      plain[INF_DATAGRAM_MAX_SIZE_BYTES - INF_SEAL_OVERHEAD_BYTES] = { 0 };
  gsize size = g_bytes_get_size (payload), end = size + (gsize)recipients->len * TAG_SIZE_BYTES;

  if (end >= sizeof plain)
    return NULL;
  write_header (sealer, TYPE_MULTICAST, ++sealer->counter, header);
  memcpy (plain, g_bytes_get_data (payload, NULL), size);
  for (guint i = 0; i < recipients->len; i++)
    {
      InfPeerId id;

      inf_peer_id_of_key (recipients->pdata[i], &id);
      PeerState *other = get_peer (sealer, inf_peer_hint (&id));
      if (prepare_key (sealer, other, recipients->pdata[i]))
        make_tag (other, header, other->session, plain, size, plain + size + i * TAG_SIZE_BYTES);
    }
  plain[end] = (guint8)recipients->len;
  return seal (sealer, TYPE_MULTICAST, sealer->first_key, 0, sealer->counter, plain, end + 1);
}

/* A multicast ends with one authentication tag per recipient. Returns whether one of the tags in
 * @plain is valid for this node, and reduces @size to exclude the tags. */
static gboolean
check_tags (InfSealer *sealer, const guint8 header[HEADER_SIZE_BYTES], const guint8 *plain,
            gsize *size)
{
  guint n_tags = *size > 0 ? plain[*size - 1] : 0;
  guint8 tag[TAG_SIZE_BYTES];

  if (*size <= n_tags * TAG_SIZE_BYTES)
    return FALSE;
  *size -= n_tags * TAG_SIZE_BYTES + 1;
  make_tag (get_peer (sealer, inf_le_read (header + 17, 8)), header, sealer->session, plain, *size,
            tag);
  for (guint i = 0; i < n_tags; i++)
    if (crypto_verify_16 (tag, plain + *size + i * TAG_SIZE_BYTES) == 0)
      return TRUE;
  return FALSE;
}

/* Builds the data that the sender signs in a datagram to a node that does not know it yet (a
 * first contact). Including the session and counter keeps the signature from being reused in
 * another datagram. */
static GByteArray *
first_contact_statement (guint64 session, guint64 counter, GBytes *payload)
{
  GByteArray *statement = g_byte_array_new ();
  guint8 numbers[16];

  inf_le_write (numbers, 8, session);
  inf_le_write (numbers + 8, 8, counter);
  g_byte_array_append (statement, numbers, sizeof numbers);
  g_byte_array_append (statement, g_bytes_get_data (payload, NULL),
                       (guint)g_bytes_get_size (payload));
  return statement;
}

/**
 * inf_sealer_seal_first:
 * @payload: the plaintext, which must contain the sender's certificate
 *
 * Encrypts and signs a datagram for a node that may not know this node yet (a first contact). Every
 * member can decrypt it.
 *
 * Returns: (transfer full): a datagram %INF_SEAL_FIRST_OVERHEAD_BYTES longer than @payload
 */
GBytes *
inf_sealer_seal_first (InfSealer *sealer, GBytes *payload)
{
  guint64 counter = ++sealer->counter;
  g_autoptr (GByteArray) statement = first_contact_statement (sealer->session, counter, payload);
  g_autoptr (GByteArray) signed_payload = g_byte_array_new ();
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];

  inf_keypair_sign (sealer->keypair, FIRST_CONTEXT, statement->data, statement->len, signature);
  g_byte_array_append (signed_payload, g_bytes_get_data (payload, NULL),
                       (guint)g_bytes_get_size (payload));
  g_byte_array_append (signed_payload, signature, sizeof signature);
  return seal (sealer, TYPE_FIRST_CONTACT, sealer->first_key, 0, counter, signed_payload->data,
               signed_payload->len);
}

/* Returns the decryption key for a datagram of this type and sender, or NULL if there is none. */
static const guint8 *
key_for (InfSealer *sealer, guint8 type, guint64 hint, InfSealerLookupFunc lookup, gpointer data)
{
  if (type == TYPE_FIRST_CONTACT)
    return sealer->first_key;
  if (type != TYPE_PAIRWISE && type != TYPE_MULTICAST)
    return NULL;
  const InfPublicKey *sender = lookup (hint, data);
  if (!sender)
    return NULL;
  PeerState *peer = get_peer (sealer, hint);
  if (!prepare_key (sealer, peer, sender))
    return NULL;
  return type == TYPE_MULTICAST ? sealer->first_key : peer->key;
}

/* Records the datagram @opened as received from its sender. Returns FALSE if it is a replay. */
static gboolean
accept_if_fresh (PeerState *peer, const InfOpened *opened)
{
  if (!inf_replay_window_accept (&peer->window, opened->session, opened->counter))
    return FALSE;
  peer->session = MAX (peer->session, opened->session);
  return TRUE;
}

/**
 * inf_sealer_open:
 * @data: (array length=size_bytes): an untrusted datagram
 * @lookup: finds the public key of a member
 * @ret_opened: (out): unchanged on failure
 *
 * Decrypts a datagram. Rejecting an outsider's datagram costs a few bytes of key stream and at most
 * one failed authentication.
 *
 * Returns: %FALSE if the datagram is forged or replayed; the caller must not reply in that case
 */
gboolean
inf_sealer_open (InfSealer *sealer, const guint8 *data, gsize size_bytes,
                 InfSealerLookupFunc lookup, gpointer lookup_data, InfOpened *ret_opened)
{
  guint8 header[HEADER_SIZE_BYTES], statement[STATEMENT_SIZE_BYTES];
  guint8 nonce[NONCE_SIZE_BYTES];

  if (size_bytes < HEADER_SIZE_BYTES + TAG_SIZE_BYTES || size_bytes > INF_CARRIED_MAX_SIZE_BYTES)
    return FALSE;
  memcpy (header, data, sizeof header);
  apply_mask (sealer, header);
  guint8 type = header[16];
  guint64 hint = inf_le_read (header + 17, 8);
  const guint8 *key
      = hint == sealer->own_hint ? NULL : key_for (sealer, type, hint, lookup, lookup_data);
  if (!key)
    return FALSE;

  gsize payload_size = size_bytes - HEADER_SIZE_BYTES - TAG_SIZE_BYTES;
  g_autofree guint8 *payload = g_malloc (payload_size + 1);
  make_nonce (header, hint, nonce);
  make_associated_data (header, type == TYPE_PAIRWISE ? sealer->session : 0, statement);
  if (crypto_aead_xchacha20poly1305_ietf_decrypt (payload, NULL, NULL, data + HEADER_SIZE_BYTES,
                                                  size_bytes - HEADER_SIZE_BYTES, statement,
                                                  sizeof statement, nonce, key)
      != 0)
    return FALSE;

  InfOpened opened = {
    .sender_hint = hint,
    .session = inf_le_read (header, 8),
    .counter = inf_le_read (header + 8, 8),
    .is_first_contact = type == TYPE_FIRST_CONTACT,
    .is_multicast = type == TYPE_MULTICAST,
  };
  if (opened.is_multicast && !check_tags (sealer, header, payload, &payload_size))
    return FALSE;
  if (opened.is_first_contact)
    {
      if (payload_size < sizeof opened.signature)
        return FALSE;
      payload_size -= sizeof opened.signature;
      memcpy (opened.signature, payload + payload_size, sizeof opened.signature);
    }
  else if (!accept_if_fresh (get_peer (sealer, hint), &opened))
    return FALSE;
  opened.payload = g_bytes_new_take (g_steal_pointer (&payload), payload_size);
  *ret_opened = opened;
  return TRUE;
}

/**
 * inf_sealer_is_from:
 *
 * Returns whether the datagram's header names the peer with the short ID @hint as the sender. This
 * does not authenticate the datagram.
 */
gboolean
inf_sealer_is_from (const InfSealer *sealer, const guint8 *data, gsize size_bytes, guint64 hint)
{
  guint8 header[HEADER_SIZE_BYTES];

  if (size_bytes < sizeof header)
    return FALSE;
  memcpy (header, data, sizeof header);
  apply_mask (sealer, header);
  return inf_le_read (header + 17, 8) == hint;
}

/**
 * inf_sealer_is_new:
 *
 * Returns whether @opened, a first-contact datagram whose signature is not verified yet, passes the
 * replay check. The datagram is not recorded as seen.
 */
gboolean
inf_sealer_is_new (const InfSealer *sealer, const InfOpened *opened)
{
  const PeerState *peer = g_hash_table_lookup (sealer->peers, &opened->sender_hint);
  InfReplayWindow window = { 0 };

  if (peer)
    window = peer->window;
  return inf_replay_window_accept (&window, opened->session, opened->counter);
}

/**
 * inf_sealer_accept_first:
 * @sender: the key from the certificate in the payload, which the caller has verified
 *
 * Verifies the sender's signature on @opened, a datagram that was encrypted with the key that all
 * members share, and records the datagram as seen. Returns %FALSE if it is forged or replayed.
 */
gboolean
inf_sealer_accept_first (InfSealer *sealer, const InfOpened *opened, const InfPublicKey *sender)
{
  InfPeerId id;

  inf_peer_id_of_key (sender, &id);
  if (inf_peer_hint (&id) != opened->sender_hint)
    return FALSE;
  g_autoptr (GByteArray) statement
      = first_contact_statement (opened->session, opened->counter, opened->payload);
  if (!inf_public_key_verify (sender, FIRST_CONTEXT, statement->data, statement->len,
                              opened->signature, sizeof opened->signature))
    return FALSE;
  return accept_if_fresh (get_peer (sealer, opened->sender_hint), opened);
}

void
inf_opened_clear (InfOpened *opened)
{
  g_clear_pointer (&opened->payload, g_bytes_unref);
}

typedef struct
{
  guint64 hint;
  guint64 session;
  guint64 highest;
} SavedWindow;

static const InfField window_fields[] = {
  { "peer", INF_UINT64 (SavedWindow, hint) },
  { "session", INF_UINT64 (SavedWindow, session) },
  { "highest", INF_UINT64 (SavedWindow, highest) },
};
const InfRecordType inf_saved_window_type
    = { "replay window", INF_FIELDS (SavedWindow, window_fields) };

/**
 * inf_sealer_save_windows:
 * @windows: receives new records of inf_saved_window_type
 *
 * Lists which datagrams were already received from each peer, so that replays are still detected
 * after a restart.
 */
void
inf_sealer_save_windows (InfSealer *sealer, GPtrArray *windows)
{
  GHashTableIter iter;
  const PeerState *peer;

  g_hash_table_iter_init (&iter, sealer->peers);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&peer))
    if (peer->window.session != 0)
      {
        SavedWindow *saved = inf_record_new (&inf_saved_window_type);

        *saved = (SavedWindow){ peer->hint, peer->window.session, peer->window.highest };
        g_ptr_array_add (windows, saved);
      }
}

/* Restores the output of inf_sealer_save_windows() into a new sealer. */
void
inf_sealer_restore_windows (InfSealer *sealer, const GPtrArray *windows)
{
  for (guint i = 0; i < windows->len; i++)
    {
      const SavedWindow *saved = windows->pdata[i];

      /* Treat all counters up to the highest as seen. This drops datagrams that were still in
       * flight. */
      get_peer (sealer, saved->hint)->window = (InfReplayWindow){ .session = saved->session,
                                                                  .highest = saved->highest,
                                                                  .seen = G_MAXUINT64 };
      inf_sealer_learn_session (sealer, saved->hint, saved->session);
    }
}
