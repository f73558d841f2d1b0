#pragma once

#include "discovery/gossip/message/inf-address.h"
#include "discovery/gossip/message/inf-peer-info.h"
#include "discovery/gossip/message/inf-peer-record.h"
#include "discovery/gossip/swim/inf-rtt.h"
#include "discovery/identity/inf-certificate.h"

#include <glib.h>

/* The peer list is split into this many sorted arrays (leaves). The first byte of a peer's short
 * ID selects the array. */
#define INF_ROSTER_N_LEAVES 256

/**
 * InfContact:
 * @is_confirmed: whether an authenticated datagram from the peer came from @address
 * @address: the source of the peer's last datagram, or an address reported by another node
 * @n_pings: the number of samples in @loss_permille, capped at 16
 * @loss_permille: the moving average of lost pings per thousand
 * @last_seen_us: when the peer's last authenticated datagram arrived, or 0 if none has
 * @last_seen_unix_us: the same in calendar time, which includes suspension
 * @udp_seen_us: like @last_seen_us, but not counting datagrams that came over a TCP link
 *
 * Data from direct traffic with a peer. It is allocated on demand, because a node in a large grid
 * never contacts most peers.
 */
typedef struct
{
  gboolean has_address;
  gboolean is_confirmed;
  InfAddress address;
  guint8 n_pings;
  guint16 loss_permille;
  InfRtt rtt;
  gint64 last_seen_us;
  gint64 last_seen_unix_us;
  gint64 udp_seen_us;
} InfContact;

/**
 * InfPeer:
 * @certificate: the peer's verified certificate
 * @record: the peer's newest verified description of itself; change it with inf_roster_set_record()
 * @contact: (nullable): data from direct traffic with the peer; read it with inf_peer_get_contact()
 * @index_in_state: the position in the list of peers with the same state; private to inf-roster.c
 * @state: whether the peer is alive; change it with inf_roster_set_state()
 *
 * One entry in the peer list. Keep it small, because there may be 10,000 entries.
 */
typedef struct
{
  guint64 hint;
  InfCertificate *certificate;
  InfPeerRecord *record;
  InfContact *contact;
  gint64 state_since_us;
  guint index_in_state;
  InfPeerState state : 8;
  guint is_self : 1;
} InfPeer;

/**
 * InfRoster:
 *
 * The membership list: all known peers, including this node.
 */
typedef struct _InfRoster InfRoster;

/**
 * InfRosterIter:
 *
 * Iterates over the peer list in ascending order of short IDs (hints). All fields are private.
 */
typedef struct
{
  const InfRoster *roster;
  guint leaf;
  guint index;
} InfRosterIter;

InfRoster *inf_roster_new (void);
void inf_roster_free (InfRoster *roster);

guint inf_roster_get_size (const InfRoster *roster);
guint inf_roster_count_live (const InfRoster *roster);
guint inf_roster_count_in_state (const InfRoster *roster, InfPeerState state);
InfPeer *inf_roster_get_in_state (const InfRoster *roster, InfPeerState state, guint index);
InfPeer *inf_roster_find (const InfRoster *roster, guint64 hint);
guint inf_roster_rank_live (const InfRoster *roster, guint64 hint);
InfPeer *inf_roster_get_live (const InfRoster *roster, guint index);
guint64 inf_roster_get_summary (const InfRoster *roster);
guint64 inf_roster_get_leaf_hash (const InfRoster *roster, guint leaf);

void inf_roster_iter_init (InfRosterIter *iter, const InfRoster *roster, guint64 first);
InfPeer *inf_roster_iter_next (InfRosterIter *iter);

InfPeer *inf_roster_add (InfRoster *roster, InfCertificate *certificate, InfPeerRecord *record,
                         InfPeerState state);
void inf_roster_remove (InfRoster *roster, InfPeer *peer);
void inf_roster_set_state (InfRoster *roster, InfPeer *peer, InfPeerState state);
void inf_roster_set_record (InfRoster *roster, InfPeer *peer, InfPeerRecord *record);

gboolean inf_peer_is_live (const InfPeer *peer);
const InfContact *inf_peer_get_contact (const InfPeer *peer);
InfContact *inf_peer_ensure_contact (InfPeer *peer);
InfPeerInfo *inf_peer_to_info (const InfPeer *peer, const InfRoster *roster);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRoster, inf_roster_free)
