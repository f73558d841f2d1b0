#pragma once

#include "discovery/gossip/message/inf-peer-info.h"
#include "discovery/identity/inf-membership.h"

#include <glib-object.h>

#define INF_TYPE_GOSSIP (inf_gossip_get_type ())
G_DECLARE_FINAL_TYPE (InfGossip, inf_gossip, INF, GOSSIP, GObject)

#define INF_GOSSIP_DEFAULT_PORT 7848

/**
 * InfGossip:
 *
 * Discovers the nodes of the grid, publishes this node's signed description (its record), and
 * detects failed nodes. It runs in the main context in which it was started and never blocks.
 *
 * These signals pass a `const InfPeerId *` that is valid during the emission:
 * - `peer-joined`: a peer joined or came back
 * - `peer-changed`: the peer's record or state changed
 * - `peer-dead`: the peer was declared dead
 * - `peer-left`: the peer left or was removed from the grid
 *
 * `network-changed` has no argument and follows a change of this node's addresses.
 * `membership-changed` has no argument and follows inf_gossip_membership_changed().
 * `membership-digest` passes a peer's id and the `guint64` digest of its membership statements.
 * `message` passes the id of an authenticated sender, and the untrusted `GBytes *` that it gave to
 * inf_gossip_send() or inf_gossip_multicast(); see inf-gossip-kinds.h.
 */

/**
 * InfGossipCarryFunc:
 * @addresses: (array zero-terminated=1): the peer's addresses to connect to, best first
 * @datagram: the datagram to send, already encrypted
 *
 * Sends a datagram to @peer over a TCP link instead of UDP, on a best-effort basis. The function
 * must not block or call back into gossip.
 */
typedef void (*InfGossipCarryFunc) (const InfPeerId *peer, const char *const *addresses,
                                    GBytes *datagram, gpointer data);

InfGossip *inf_gossip_new (InfMembership *membership, guint16 port, const char *state_dir);

void inf_gossip_set_multicast (InfGossip *gossip, gboolean uses_multicast);
void inf_gossip_set_carrier (InfGossip *gossip, InfGossipCarryFunc carry, gpointer data);
void inf_gossip_receive_carried (InfGossip *gossip, const InfPeerId *peer, GBytes *datagram);

gboolean inf_gossip_start (InfGossip *gossip, GError **error);
void inf_gossip_leave (InfGossip *gossip);
void inf_gossip_stop (InfGossip *gossip);

guint16 inf_gossip_get_port (InfGossip *gossip);
guint64 inf_gossip_get_sent_bytes (InfGossip *gossip);
const InfPeerId *inf_gossip_get_self_id (InfGossip *gossip);
InfMembership *inf_gossip_get_membership (InfGossip *gossip);
char **inf_gossip_dup_own_addresses (InfGossip *gossip);
guint inf_gossip_count_others (InfGossip *gossip);
guint inf_gossip_count_known (InfGossip *gossip);
gboolean inf_gossip_has_alive_peers (InfGossip *gossip);
GPtrArray *inf_gossip_list (InfGossip *gossip);
InfPeerInfo *inf_gossip_lookup (InfGossip *gossip, const InfPeerId *id);

void inf_gossip_set_self (InfGossip *gossip, const InfPeerInfo *capacity);
InfPeerInfo *inf_gossip_lookup_address (InfGossip *gossip, const char *address);
gboolean inf_gossip_add_address (InfGossip *gossip, const char *address, GError **error);
gboolean inf_gossip_add_invited_address (InfGossip *gossip, const char *address, GError **error);
void inf_gossip_set_away (InfGossip *gossip, gint64 until_unix_us);
void inf_gossip_set_supernode (InfGossip *gossip, InfSupernode supernode, gboolean is_relay);
void inf_gossip_set_public_address (InfGossip *gossip, const char *text);
gboolean inf_gossip_seek_relay (InfGossip *gossip);
void inf_gossip_greet_dead (InfGossip *gossip, guint n_peers);
void inf_gossip_membership_changed (InfGossip *gossip, GBytes *statement);
void inf_gossip_send_membership_digest (InfGossip *gossip, guint64 digest, guint n_peers);

void inf_gossip_send (InfGossip *gossip, const InfPeerId *to, GBytes *message);
void inf_gossip_multicast (InfGossip *gossip, const GArray *to, GBytes *message);
