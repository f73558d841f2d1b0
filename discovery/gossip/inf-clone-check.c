#include "discovery/gossip/inf-clone-check.h"

#include "common/record/inf-message.h"

#include <sodium.h>

/* A three-way handshake, encrypted with a key that is derived from the private key:
 *
 *   later run ── query ────────→ earlier run
 *             ←─ reply ─────────
 *             ── confirmation ─→
 *
 * Each message echoes the random instance number and the time of the message before it. A node
 * yields only to a recent echo, which proves that the sender is running now. Peers can therefore
 * neither forge nor replay the proof. */
#define ECHO_TIMEOUT_US (5 * G_USEC_PER_SEC)
#define NONCE_BYTES crypto_secretbox_NONCEBYTES
#define OVERHEAD_BYTES (NONCE_BYTES + crypto_secretbox_MACBYTES)

enum
{
  STEP_QUERY,
  STEP_REPLY,
  STEP_CONFIRMATION,
};

typedef struct
{
  guint64 instance;
  gint64 sent_us; /* monotonic, and different in each message */
  guint64 echoed_instance;
  gint64 echoed_us;
  gint64 installed_unix_us;
  guint64 first_session;
  InfCloneCounters counters;
  guint32 step;
} Message;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Message, inf_record_unref)

static const InfField message_fields[] = {
  { "instance", INF_UINT64 (Message, instance) },
  { "sent", INF_INT64 (Message, sent_us) },
  { "echoed-instance", INF_UINT64 (Message, echoed_instance) },
  { "echoed", INF_INT64 (Message, echoed_us) },
  { "installed", INF_INT64 (Message, installed_unix_us) },
  { "first-session", INF_UINT64 (Message, first_session) },
  { "session", INF_UINT64 (Message, counters.session) },
  { "incarnation", INF_UINT32 (Message, counters.incarnation) },
  { "step", INF_UINT32 (Message, step), .max = STEP_CONFIRMATION },
};
static const InfRecordType message_type = { "clone check", INF_FIELDS (Message, message_fields) };

struct _InfCloneCheck
{
  guint8 key[crypto_secretbox_KEYBYTES];
  Message own;
  gsize plain_bytes;  /* the size of every encoded message */
  GHashTable *latest; /* instance → its latest Message */
};

/**
 * inf_clone_check_new:
 * @installed_unix_us: when the identity first ran on this hardware; the earlier node keeps it
 * @session: this run's session number, which breaks a tie
 */
InfCloneCheck *
inf_clone_check_new (InfKeypair *keypair, const InfGrid *grid, gint64 installed_unix_us,
                     guint64 session)
{
  static const guint8 purpose[crypto_generichash_blake2b_PERSONALBYTES] = "infinity clone";
  InfCloneCheck *self = g_new0 (InfCloneCheck, 1);

  crypto_generichash_blake2b_salt_personal (
      self->key, sizeof self->key, grid->id.bytes, sizeof grid->id.bytes,
      inf_keypair_get_secret_key (keypair), INF_SEED_SIZE_BYTES, NULL, purpose);
  self->own = (Message){ .installed_unix_us = installed_unix_us, .first_session = session };
  randombytes_buf (&self->own.instance, sizeof self->own.instance);
  g_autoptr (GBytes) plain = inf_message_encode (&message_type, &self->own);
  self->plain_bytes = g_bytes_get_size (plain);
  self->latest = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, inf_record_unref);
  return self;
}

void
inf_clone_check_free (InfCloneCheck *self)
{
  g_hash_table_unref (self->latest);
  sodium_memzero (self, sizeof *self);
  g_free (self);
}

void
inf_clone_check_set_counters (InfCloneCheck *self, InfCloneCounters counters)
{
  self->own.counters = counters;
}

static GBytes *
make_datagram (InfCloneCheck *self, const Message *previous, gint64 now_us)
{
  guint8 *data = g_malloc (self->plain_bytes + OVERHEAD_BYTES);

  self->own.sent_us = MAX (now_us, self->own.sent_us + 1);
  Message message = self->own;
  if (previous)
    {
      message.step = previous->step + 1;
      message.echoed_instance = previous->instance;
      message.echoed_us = previous->sent_us;
    }
  g_autoptr (GBytes) plain = inf_message_encode (&message_type, &message);
  randombytes_buf (data, NONCE_BYTES);
  crypto_secretbox_easy (data + NONCE_BYTES, g_bytes_get_data (plain, NULL), self->plain_bytes,
                         data, self->key);
  return g_bytes_new_take (data, self->plain_bytes + OVERHEAD_BYTES);
}

/* Returns: (transfer full): a datagram for any addresses at which the identity may be running */
GBytes *
inf_clone_check_make_query (InfCloneCheck *self, gint64 now_us)
{
  return make_datagram (self, NULL, now_us);
}

static Message *
open_datagram (InfCloneCheck *self, const guint8 *data, gsize size_bytes)
{
  if (size_bytes != self->plain_bytes + OVERHEAD_BYTES)
    return NULL;
  guint8 *buffer = g_malloc (self->plain_bytes);
  g_autoptr (GBytes) plain = g_bytes_new_take (buffer, self->plain_bytes);
  if (crypto_secretbox_open_easy (buffer, data + NONCE_BYTES, size_bytes - NONCE_BYTES, data,
                                  self->key)
      != 0)
    return NULL;
  return inf_message_decode (&message_type, plain, NULL);
}

static gboolean
is_fresh (InfCloneCheck *self, const Message *message, gint64 now_us)
{
  const Message *latest = g_hash_table_lookup (self->latest, &message->instance);

  if (message->instance == self->own.instance || (latest && message->sent_us <= latest->sent_us))
    return FALSE;
  /* A query from an earlier session may be a replay of this node's own. */
  if (message->step == STEP_QUERY)
    return message->first_session >= self->own.first_session;
  return message->echoed_instance == self->own.instance
         && message->echoed_us > now_us - ECHO_TIMEOUT_US;
}

static gboolean
is_older (const Message *one, const Message *other)
{
  if (one->installed_unix_us != other->installed_unix_us)
    return one->installed_unix_us < other->installed_unix_us;
  if (one->first_session != other->first_session)
    return one->first_session < other->first_session;
  return one->instance < other->instance;
}

/**
 * inf_clone_check_receive:
 * @data: (array length=size_bytes): any untrusted datagram
 * @ret_reply: (out) (transfer full) (nullable): a datagram to send back
 * @ret_counters: (out): for %INF_CLONE_ORIGINAL, the numbers that this node must exceed
 */
InfCloneVerdict
inf_clone_check_receive (InfCloneCheck *self, const guint8 *data, gsize size_bytes, gint64 now_us,
                         GBytes **ret_reply, InfCloneCounters *ret_counters)
{
  g_autoptr (Message) message = open_datagram (self, data, size_bytes);

  *ret_reply = NULL;
  if (!message || !is_fresh (self, message, now_us))
    return INF_CLONE_UNDECIDED;
  g_hash_table_replace (self->latest, &message->instance, inf_record_ref (message));
  if (message->step != STEP_CONFIRMATION)
    *ret_reply = make_datagram (self, message, now_us);
  *ret_counters = message->counters;
  if (is_older (&self->own, message))
    return INF_CLONE_ORIGINAL;
  return message->step == STEP_QUERY ? INF_CLONE_UNDECIDED : INF_CLONE_COPY;
}
