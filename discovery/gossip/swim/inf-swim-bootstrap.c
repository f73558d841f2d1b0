#include "discovery/gossip/swim/inf-swim-private.h"

#include "common/inf-backoff.h"
#include "common/inf-little-endian.h"
#include "common/inf-sha256.h"

/* Makes the first contact between nodes. A hello message carries the sender's certificate and
 * signed description (record), encrypted so that only members can read it. After exchanging
 * hellos, two nodes can use a key that only they share. Hellos are multicast, and are sent to
 * known addresses (inf-swim-seeds.c) and to peers that miss a probe. They are also sent
 * occasionally to dead or away peers, in case the network was partitioned.
 *
 * A hello is signed, but it proves that the sender is alive only if it contains the number of
 * this node's current run (session). inf_swim_is_hello_fresh() screens all other hellos. */
#define FIRST_GAP_US (INF_SWIM_SECOND_US / 5)
#define MAX_GAP_US (30 * INF_SWIM_SECOND_US)

/* A hello is recent if its timestamp is this close to the time on this node. */
#define RECENT_US (30 * INF_SWIM_SECOND_US)

/* A retry counts if it was sent at least this long after the hello that got no reply. */
#define MIN_RETRY_GAP_US INF_SWIM_SECOND_US
#define N_IGNORED 64

/* About this many nodes reply to a multicast hello. The others learn of the sender through
 * gossip. */
#define N_REPLIES 16

/* In a grid with more live nodes than this, the interval between multicast hello messages grows
 * with the grid size, because every node verifies each of them. */
#define N_MULTICASTERS 16

/* To heal network partitions, nodes keep trying to contact dead peers. The grid as a whole makes
 * about two attempts per second, and fewer as the last failure gets older. */
#define REVIVAL_GAP_PER_LIVE_US (INF_SWIM_SECOND_US / 2)
#define MIN_REVIVAL_GAP_US (2 * INF_SWIM_SECOND_US)
#define MAX_REVIVAL_GAP_US (60 * INF_SWIM_SECOND_US)
#define MAX_LATE_REVIVAL_GAP_US (300 * INF_SWIM_SECOND_US)
#define LATENESS_PER_GAP 120

/* After UDP_FRESH_US without UDP datagrams from a peer, traffic to that peer may switch to a TCP
 * link. UDP is then retried every UDP_GAP_US. */
#define UDP_FRESH_US (5 * INF_SWIM_SECOND_US)
#define UDP_GAP_US (20 * INF_SWIM_SECOND_US)

typedef struct
{
  guint32 route; /* a hash of the sender, the source address and the destination address */
  gint64 sent_unix_us;
  gint64 received_us;
} IgnoredHello;

struct _InfSwimBootstrap
{
  IgnoredHello ignored[N_IGNORED]; /* indexed by route */
  gint64 started_us;
  gint64 next_multicast_us;
  guint n_multicasts;
  gboolean has_udp_contact; /* since the network last changed */
  gint64 next_revival_us;
  gint64 loss_us;        /* when a peer last died or the network changed */
  gboolean has_new_loss; /* whether a peer has died since the last tick */
  guint n_revivals;
  GArray *link_peers; /* short IDs of peers that were switched to TCP */
  gint64 next_udp_us;
  InfPublicKey checked_key;
};

void
inf_swim_init_bootstrap (InfSwim *swim, gint64 now_us)
{
  swim->bootstrap = g_new0 (InfSwimBootstrap, 1);
  swim->bootstrap->link_peers = g_array_new (FALSE, FALSE, sizeof (guint64));
  swim->bootstrap->started_us = now_us;
  swim->bootstrap->next_multicast_us = now_us;
  swim->bootstrap->next_revival_us = now_us + inf_swim_jitter (swim, 10 * INF_SWIM_SECOND_US);
  swim->bootstrap->next_udp_us = now_us + inf_swim_jitter (swim, 20 * INF_SWIM_SECOND_US);
  swim->bootstrap->loss_us = now_us;
}

void
inf_swim_clear_bootstrap (InfSwim *swim)
{
  g_array_unref (swim->bootstrap->link_peers);
  g_free (swim->bootstrap);
}

/* Notes that a peer was declared dead, so that dead peers are retried sooner in case the network
 * was partitioned. */
void
inf_swim_note_loss (InfSwim *swim)
{
  swim->bootstrap->has_new_loss = TRUE;
}

void
inf_swim_delay_first_multicast (InfSwim *swim, gint64 until_us)
{
  if (swim->bootstrap->n_multicasts == 0)
    swim->bootstrap->next_multicast_us = MAX (swim->bootstrap->next_multicast_us, until_us);
}

static guint32
hash_address (const InfAddress *address)
{
  guint8 bytes[18], digest[INF_SHA256_SIZE_BYTES];

  inf_sha256_of_data (bytes, inf_address_to_bytes (address, bytes), digest);
  return (guint32)inf_le_read (digest, 4);
}

/* @recipient is NULL if it is unknown, and @address is NULL for a multicast. */
static InfSwimAction *
push_hello (InfSwim *swim, InfHelloType type, const InfPeerRecord *recipient,
            const InfAddress *address)
{
  const InfPeer *self = inf_roster_find (swim->roster, swim->self.hint);
  const InfHello hello = {
    .type = type,
    .summary = inf_swim_get_summary (swim),
    .recipient_session = recipient ? inf_peer_record_get_session (recipient) : 0,
    .sent_unix_us = swim->now_us + swim->unix_offset_us,
    .recipient_tag
    = recipient ? (guint32)inf_peer_hint (inf_peer_record_get_peer_id (recipient)) : 0,
    .address_tag = address ? hash_address (address) : 0,
    .certificate = self->certificate->bytes,
    .record = inf_peer_record_get_bytes (self->record),
  };
  InfSwimAction *action = g_new0 (InfSwimAction, 1);

  action->type = address ? INF_SWIM_SEND_FIRST : INF_SWIM_MULTICAST;
  if (address)
    action->address = *address;
  action->payload = inf_hello_encode (&hello);
  g_queue_push_tail (&swim->actions, action);
  return action;
}

static void
send_to_peer (InfSwim *swim, InfHelloType type, const InfPeer *peer, const InfAddress *address)
{
  push_hello (swim, type, peer->record, address)->peer
      = *inf_peer_record_get_peer_id (peer->record);
}

/* Sends a hello message, which carries this node's certificate, to all addresses of @peer. The
 * peer can therefore reply even if it does not know this node yet. */
void
inf_swim_send_hello (InfSwim *swim, const InfPeer *peer)
{
  const InfContact *contact = inf_peer_get_contact (peer);
  InfAddress addresses[INF_PEER_RECORD_MAX_TARGETS];
  guint n_addresses = inf_peer_record_get_targets (peer->record, addresses);

  if (contact->has_address)
    send_to_peer (swim, INF_HELLO_REQUEST, peer, &contact->address);
  for (guint i = 0; i < n_addresses; i++)
    if (!contact->has_address || !inf_address_equal (&addresses[i], &contact->address))
      send_to_peer (swim, INF_HELLO_REQUEST, peer, &addresses[i]);
}

/* Returns the full ID for the short ID @hint, or NULL if the peer is neither in the peer list
 * nor saved from an earlier run. */
static const InfPeerId *
find_id (const InfSwim *swim, guint64 hint)
{
  const InfPeer *peer = inf_roster_find (swim->roster, hint);
  const InfSwimSavedPeer *saved = inf_swim_get_saved_peer (swim, hint);

  if (peer)
    return inf_peer_record_get_peer_id (peer->record);
  return saved ? inf_peer_record_get_peer_id (saved->record) : NULL;
}

/* Sends a hello message to @address. @hint is the short ID of the peer expected there, or 0 if
 * unknown. Opening a TCP link reveals this node's certificate, so a link is opened only to a
 * specific peer. If the expected peer is unknown, the issuer of that certificate is expected. */
void
inf_swim_send_hello_to (InfSwim *swim, guint64 hint, const InfAddress *address, gboolean over_link)
{
  const InfSwimSavedPeer *saved = inf_swim_get_saved_peer (swim, hint);
  const InfPeer *peer = inf_roster_find (swim->roster, hint);
  const InfPeerRecord *record = peer ? peer->record : saved ? saved->record : NULL;
  const InfCertificate *own = inf_membership_get_certificate (swim->membership);
  InfSwimAction *action = push_hello (swim, INF_HELLO_REQUEST, record, address);
  const InfPeerId *id = find_id (swim, hint);

  action->over_link = over_link;
  if (id)
    action->peer = *id;
  else
    inf_peer_id_of_key (&own->terms.issuer, &action->peer);
}

/**
 * inf_swim_check_hello:
 *
 * Validates the certificate in an untrusted hello, to find the key that must have signed the
 * datagram.
 *
 * Returns: (transfer none) (nullable): the key, valid until the next call, or %NULL if the hello or
 *   its certificate is invalid
 */
const InfPublicKey *
inf_swim_check_hello (InfSwim *swim, GBytes *payload, gint64 now_us)
{
  g_auto (InfHello) hello = { 0 };

  if (!inf_hello_decode (payload, &hello))
    return NULL;
  g_autoptr (InfCertificate) certificate = inf_swim_check_member (swim, hello.certificate);
  if (!certificate)
    return NULL;
  swim->bootstrap->checked_key = certificate->terms.subject;
  return &swim->bootstrap->checked_key;
}

static gboolean
lists_address (const InfPeerRecord *record, guint32 address_tag)
{
  InfAddress addresses[INF_PEER_RECORD_MAX_TARGETS];
  guint n_addresses = inf_peer_record_get_targets (record, addresses);

  for (guint i = 0; i < n_addresses; i++)
    if (hash_address (&addresses[i]) == address_tag)
      return TRUE;
  return FALSE;
}

/* Returns whether @hello follows an ignored one, at about the interval by which their timestamps
 * differ. This needs neither synchronized clocks nor known addresses. */
static gboolean
is_retry (InfSwim *swim, const InfHello *hello, const InfPeerRecord *sender, const InfAddress *from,
          gint64 now_us)
{
  guint32 route = (guint32)inf_peer_hint (inf_peer_record_get_peer_id (sender))
                  ^ hash_address (from) ^ hello->address_tag;
  IgnoredHello *ignored = &swim->bootstrap->ignored[route % N_IGNORED];

  if (ignored->route == route && hello->sent_unix_us > ignored->sent_unix_us)
    {
      guint64 sent_gap_us = (guint64)hello->sent_unix_us - (guint64)ignored->sent_unix_us;
      guint64 gap_us = (guint64)(now_us - ignored->received_us);

      if (sent_gap_us < MIN_RETRY_GAP_US)
        return FALSE;
      if (sent_gap_us > gap_us - gap_us / 4 && sent_gap_us < gap_us + gap_us / 4)
        return TRUE;
    }
  *ignored = (IgnoredHello){ route, hello->sent_unix_us, now_us };
  return FALSE;
}

/**
 * inf_swim_is_hello_fresh:
 *
 * Detects replays that the sender's replay window misses, because the original went to another
 * node or to an earlier run. A hello without this run's session number must have been sent since
 * the run began. It must also meet two of these conditions:
 *
 * - It comes from an address that the sender signed. This fails if the sender is behind NAT.
 * - It is addressed to this node. This can fail if this node is behind NAT.
 * - It is recent. This fails if a clock is wrong.
 *
 * An honest sender that fails this check gets a reply when it retries.
 *
 * Returns: whether the untrusted hello in @payload may be processed
 */
gboolean
inf_swim_is_hello_fresh (InfSwim *swim, GBytes *payload, const InfAddress *from, gint64 now_us)
{
  const InfPeer *self = inf_roster_find (swim->roster, swim->self.hint);
  gint64 now_unix_us = now_us + swim->unix_offset_us;
  g_auto (InfHello) hello = { 0 };

  if (!inf_hello_decode (payload, &hello))
    return FALSE;
  if (hello.recipient_session == swim->self.session || inf_address_is_link (from))
    return TRUE;
  g_autoptr (InfPeerRecord) record
      = inf_verify_cache_read_record (swim->verify_cache, hello.record);
  if (!record)
    return FALSE;

  gboolean is_after_start
      = hello.sent_unix_us >= swim->bootstrap->started_us + swim->unix_offset_us;
  gboolean is_from_sender
      = inf_address_is_loopback (from) || lists_address (record, hash_address (from));
  gboolean is_recent = hello.sent_unix_us > now_unix_us - RECENT_US
                       && hello.sent_unix_us < now_unix_us + RECENT_US;
  /* A multicast passes no NAT, but records omit link-local addresses. */
  if (hello.type == INF_HELLO_IF_NEEDED)
    return (is_from_sender || inf_address_is_link_local (from))
           && ((is_after_start && (is_from_sender || is_recent))
               || is_retry (swim, &hello, record, from, now_us));
  gboolean is_for_self = hello.recipient_tag == (guint32)swim->self.hint
                         || lists_address (self->record, hello.address_tag);
  return (is_after_start && is_from_sender + is_for_self + is_recent >= 2)
         || is_retry (swim, &hello, record, from, now_us);
}

/* Updates the address of @peer after a datagram arrived from @from. Traffic to the peer switches
 * to a TCP link when no UDP datagrams arrive, and back to UDP once a UDP round trip succeeds. */
void
inf_swim_update_address (InfSwim *swim, InfPeer *peer, const InfAddress *from,
                         gboolean is_round_trip, gint64 now_us)
{
  InfContact *contact = inf_peer_ensure_contact (peer);
  gboolean has_link = contact->is_confirmed && inf_address_is_link (&contact->address);

  if (inf_address_is_link (from))
    {
      if (has_link || (contact->is_confirmed && now_us - contact->udp_seen_us < UDP_FRESH_US))
        return;
      g_array_append_val (swim->bootstrap->link_peers, peer->hint);
    }
  else
    {
      contact->udp_seen_us = now_us;
      swim->bootstrap->has_udp_contact = TRUE;
      if (has_link && !is_round_trip)
        return;
    }
  contact->address = *from;
  contact->has_address = TRUE;
  contact->is_confirmed = TRUE;
}

static gboolean
wants_reply (InfSwim *swim, const InfHello *hello)
{
  if (hello->type != INF_HELLO_IF_NEEDED)
    return hello->type == INF_HELLO_REQUEST;
  return hello->summary != inf_swim_get_summary (swim)
         && inf_swim_random (swim) % inf_roster_count_live (swim->roster) < N_REPLIES;
}

/* Stores @from, the source of a hello message, as an unconfirmed address of @peer. The message
 * may be a replay, so it never replaces a confirmed address. */
static void
note_address (InfPeer *peer, const InfAddress *from)
{
  InfContact *contact = inf_peer_ensure_contact (peer);

  if (contact->is_confirmed)
    return;
  contact->address = *from;
  contact->has_address = TRUE;
}

/* Returns: (transfer full) (nullable): the known record of the sender of @hello, if it is from
 * another run that has not announced its end */
static GBytes *
find_other_run (InfSwim *swim, const InfHello *hello)
{
  g_autoptr (InfPeerRecord) record
      = inf_verify_cache_read_record (swim->verify_cache, hello->record);
  const InfPeer *peer
      = record
            ? inf_roster_find (swim->roster, inf_peer_hint (inf_peer_record_get_peer_id (record)))
            : NULL;

  if (!peer || peer->state == INF_PEER_LEFT
      || inf_peer_record_get_session (peer->record) == inf_peer_record_get_session (record))
    return NULL;
  return g_bytes_ref (inf_peer_record_get_bytes (peer->record));
}

/* Sends @peer the @record of its other run, so that it can check whether it has a clone. */
static void
send_other_run (InfSwim *swim, const InfPeer *peer, const InfAddress *address, GBytes *record)
{
  g_auto (InfProbe) probe = { .type = INF_PROBE_GOSSIP,
                              .summary = inf_swim_get_summary (swim),
                              .records = g_ptr_array_new () };

  g_ptr_array_add (probe.records, record);
  g_autoptr (GBytes) payload = inf_probe_encode (&probe);
  inf_swim_send_to (swim, peer, address, payload);
}

/**
 * inf_swim_receive_hello:
 *
 * Handles a hello that has passed inf_swim_check_hello() and the signature and replay checks.
 */
void
inf_swim_receive_hello (InfSwim *swim, GBytes *payload, const InfAddress *from, gint64 now_us)
{
  g_auto (InfHello) hello = { 0 };
  gboolean is_new = FALSE;

  if (swim->self.has_left || !inf_hello_decode (payload, &hello))
    return;
  swim->now_us = now_us;
  g_autoptr (GBytes) other_run = find_other_run (swim, &hello);
  InfPeer *peer = inf_swim_admit (swim, hello.certificate, hello.record, now_us, &is_new);
  if (!peer || peer->state == INF_PEER_LEFT)
    return;
  /* Reply first. The peer needs the certificate in this reply to decrypt any other datagram from
   * this node. */
  if (wants_reply (swim, &hello))
    send_to_peer (swim, INF_HELLO_REPLY, peer, from);
  if (other_run)
    send_other_run (swim, peer, from, other_run);
  if (hello.recipient_session == swim->self.session)
    {
      inf_swim_seed_replied (swim, peer->hint, from);
      inf_swim_update_address (swim, peer, from, hello.type == INF_HELLO_REPLY, now_us);
      inf_swim_note_contact (swim, peer, from, now_us);
      /* The peer may not be able to tell whether this node's hello was a replay. A datagram
       * encrypted with the key that only the two nodes share proves that this node is alive. */
      if (hello.type == INF_HELLO_REPLY)
        inf_swim_send_updates (swim, peer);
    }
  else
    note_address (peer, from);
  if (is_new)
    inf_swim_sync_with (swim, peer, now_us);
}

/**
 * inf_swim_network_changed:
 *
 * Restarts discovery after this node's addresses changed or its network came back, so that
 * unreachable peers are retried soon.
 */
void
inf_swim_network_changed (InfSwim *swim, gint64 now_us)
{
  swim->bootstrap->n_multicasts = 0;
  swim->bootstrap->has_udp_contact = FALSE;
  swim->bootstrap->next_multicast_us = now_us + (gint64)(inf_swim_random (swim) % FIRST_GAP_US);
  swim->bootstrap->loss_us = now_us;
  swim->bootstrap->next_revival_us
      = MIN (swim->bootstrap->next_revival_us, now_us + MIN_REVIVAL_GAP_US);
  inf_swim_retry_seeds (swim, now_us);
}

static void
multicast_hello (InfSwim *swim, gint64 now_us)
{
  guint n_live = inf_roster_count_live (swim->roster);
  /* Doubling the delay would make joining too slow. At 10% packet loss, one in five exchanges of
   * hello messages fails. When 100 nodes join at once, one of them is therefore likely to fail
   * four times in a row. */
  const InfBackoff backoff
      = { .first_us = FIRST_GAP_US,
          .factor = 1.5,
          .max_us = MAX_GAP_US * MAX (n_live, N_MULTICASTERS) / N_MULTICASTERS };
  gint64 gap_us = inf_backoff_get_delay_us (&backoff, swim->bootstrap->n_multicasts++);

  /* This node has found a large grid, which multicasts often enough to find any other part. */
  if (n_live > N_MULTICASTERS && swim->bootstrap->has_udp_contact)
    gap_us = backoff.max_us;
  push_hello (swim, INF_HELLO_IF_NEEDED, NULL, NULL);
  swim->bootstrap->next_multicast_us = now_us + inf_swim_jitter (swim, gap_us);
}

static InfPeer *
choose_lost (InfSwim *swim)
{
  guint n_dead = inf_roster_count_in_state (swim->roster, INF_PEER_DEAD);
  guint n_away = inf_roster_count_in_state (swim->roster, INF_PEER_AWAY);

  if (n_dead + n_away == 0)
    return NULL;
  guint index = (guint)(inf_swim_random (swim) % (n_dead + n_away));
  if (index < n_dead)
    return inf_roster_get_in_state (swim->roster, INF_PEER_DEAD, index);
  return inf_roster_get_in_state (swim->roster, INF_PEER_AWAY, index - n_dead);
}

static gint64
revival_gap_us (const InfSwim *swim, gint64 now_us)
{
  gint64 gap_us = REVIVAL_GAP_PER_LIVE_US * inf_roster_count_live (swim->roster);
  gint64 late_gap_us = (now_us - swim->bootstrap->loss_us) / LATENESS_PER_GAP;

  gap_us = CLAMP (gap_us, MIN_REVIVAL_GAP_US, MAX_REVIVAL_GAP_US);
  return MAX (gap_us, MIN (late_gap_us, MAX_LATE_REVIVAL_GAP_US));
}

/* Tries to contact one dead or away peer. Attempts alternate between a small ordinary datagram
 * and a hello message with this node's certificate, which is needed if the peer has forgotten
 * this node. */
static void
try_to_revive_one (InfSwim *swim, gint64 now_us)
{
  InfPeer *lost = choose_lost (swim);

  swim->bootstrap->next_revival_us = now_us + inf_swim_jitter (swim, revival_gap_us (swim, now_us));
  if (!lost)
    return;
  if (swim->bootstrap->n_revivals++ % 2 == 0)
    inf_swim_send_hello (swim, lost);
  else
    inf_swim_send_updates (swim, lost);
}

/* Sends a hello to the known or saved peer @hint at @address, by UDP and over a link. */
void
inf_swim_greet (InfSwim *swim, guint64 hint, const InfAddress *address, gint64 now_us)
{
  swim->now_us = now_us;
  if (!swim->self.has_left && find_id (swim, hint))
    inf_swim_send_hello_to (swim, hint, address, TRUE);
}

/* Sends a hello over a link to up to @n_peers dead peers. Between two routers, no datagram could
 * revive them. */
void
inf_swim_greet_dead (InfSwim *swim, guint n_peers, gint64 now_us)
{
  guint n_dead = inf_roster_count_in_state (swim->roster, INF_PEER_DEAD);
  guint64 first = (guint32)inf_swim_random (swim);

  for (guint i = 0; i < MIN (n_peers, n_dead); i++)
    {
      const InfPeer *peer
          = inf_roster_get_in_state (swim->roster, INF_PEER_DEAD, (first + i) % n_dead);
      InfAddress link;

      inf_address_init_link (&link, peer->hint);
      inf_swim_greet (swim, peer->hint, &link, now_us);
    }
}

/* Checks whether UDP works again for one of the peers that are reached only over a TCP link. */
static void
try_udp (InfSwim *swim, gint64 now_us)
{
  InfAddress addresses[INF_PEER_RECORD_MAX_TARGETS];

  swim->bootstrap->next_udp_us = now_us + inf_swim_jitter (swim, UDP_GAP_US);
  while (swim->bootstrap->link_peers->len > 0)
    {
      guint index = (guint)(inf_swim_random (swim) % swim->bootstrap->link_peers->len);
      guint64 hint = g_array_index (swim->bootstrap->link_peers, guint64, index);
      const InfPeer *peer = inf_roster_find (swim->roster, hint);
      if (peer && inf_address_is_link (&inf_peer_get_contact (peer)->address))
        {
          guint n_addresses = inf_peer_record_get_targets (peer->record, addresses);
          for (guint i = 0; i < n_addresses; i++)
            send_to_peer (swim, INF_HELLO_REQUEST, peer, &addresses[i]);
          return;
        }
      g_array_remove_index_fast (swim->bootstrap->link_peers, index);
    }
}

static void
note_loss (InfSwim *swim, gint64 now_us)
{
  swim->bootstrap->has_new_loss = FALSE;
  swim->bootstrap->loss_us = now_us;
  swim->bootstrap->next_revival_us
      = MIN (swim->bootstrap->next_revival_us, now_us + revival_gap_us (swim, now_us));
  if (inf_roster_count_live (swim->roster) <= 1)
    inf_swim_network_changed (swim, now_us);
}

void
inf_swim_tick_bootstrap (InfSwim *swim, gint64 now_us)
{
  if (swim->bootstrap->has_new_loss)
    note_loss (swim, now_us);
  inf_swim_tick_seeds (swim, now_us);
  if (now_us >= swim->bootstrap->next_multicast_us)
    multicast_hello (swim, now_us);
  if (now_us >= swim->bootstrap->next_revival_us)
    try_to_revive_one (swim, now_us);
  if (now_us >= swim->bootstrap->next_udp_us)
    try_udp (swim, now_us);
}

gint64
inf_swim_get_bootstrap_deadline_us (const InfSwim *swim)
{
  gint64 deadline_us = MIN (swim->bootstrap->next_multicast_us, swim->bootstrap->next_revival_us);

  deadline_us = MIN (deadline_us, swim->bootstrap->next_udp_us);
  return MIN (deadline_us, inf_swim_get_seeds_deadline_us (swim));
}
