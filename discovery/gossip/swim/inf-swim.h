#pragma once

#include "discovery/gossip/message/inf-address.h"
#include "discovery/gossip/message/inf-peer-info.h"
#include "discovery/gossip/swim/inf-roster.h"
#include "discovery/gossip/swim/inf-verify-cache.h"
#include "discovery/identity/inf-membership.h"

#include <glib.h>

/**
 * InfSwimActionType:
 * @INF_SWIM_SEND: encrypt @payload for @recipient and send it to @address
 * @INF_SWIM_SEND_FIRST: encrypt @payload with the key that all members share and send it to
 *   @address; @peer is the node expected there
 * @INF_SWIM_MULTICAST: encrypt @payload with the key that all members share and multicast it
 * @INF_SWIM_JOINED: @peer joined or came back
 * @INF_SWIM_CHANGED: the record or state of @peer changed
 * @INF_SWIM_DEAD: @peer was declared dead
 * @INF_SWIM_LEFT: @peer left or was removed; a removed peer is no longer in the peer list
 * @INF_SWIM_INCARNATION: this node's incarnation number increased and must be saved
 * @INF_SWIM_TCP_PROBE: try a TCP connection to @peer at @address and pass the result to
 *   inf_swim_tcp_probed()
 * @INF_SWIM_MESSAGE: @peer sent @payload, a message for a higher layer
 * @INF_SWIM_OTHER_RUN: another run of this identity, which may have ended, has used @address
 *
 * The actions that #InfSwim asks its caller to perform, and the events that it reports.
 */
typedef enum
{
  INF_SWIM_SEND,
  INF_SWIM_SEND_FIRST,
  INF_SWIM_MULTICAST,
  INF_SWIM_JOINED,
  INF_SWIM_CHANGED,
  INF_SWIM_DEAD,
  INF_SWIM_LEFT,
  INF_SWIM_INCARNATION,
  INF_SWIM_TCP_PROBE,
  INF_SWIM_MESSAGE,
  INF_SWIM_OTHER_RUN,
} InfSwimActionType;

/**
 * InfSwimAction:
 * @type: the action; fields that it does not use are zero
 * @over_link: whether to also send the payload over the TCP link to @peer, in case UDP is blocked.
 *   Only the link is used if @address is a placeholder from inf_address_init_link() or @payload
 *   exceeds %INF_PAYLOAD_MAX_SIZE_BYTES.
 */
typedef struct
{
  InfSwimActionType type;
  gboolean over_link;
  InfPeerId peer;
  InfPublicKey recipient;
  InfAddress address;
  GBytes *payload;
} InfSwimAction;

void inf_swim_action_free (InfSwimAction *action);

/**
 * InfSwimTcpProbe:
 * @INF_SWIM_TCP_PROBE_CONNECTED: connected, so the machine is up and a process is listening
 * @INF_SWIM_TCP_PROBE_REFUSED: the machine is up but no process is listening
 * @INF_SWIM_TCP_PROBE_NO_RESPONSE: no response
 */
typedef enum
{
  INF_SWIM_TCP_PROBE_CONNECTED,
  INF_SWIM_TCP_PROBE_REFUSED,
  INF_SWIM_TCP_PROBE_NO_RESPONSE,
} InfSwimTcpProbe;

/**
 * InfSwimTiming:
 * @probe_period_us: SWIM's protocol period, in which each node probes one peer
 * @indirect_timeout_us: how long a node keeps pinging a peer on another node's behalf. The
 * requesting node waits this long plus a few round trips, lengthened with inf_local_health_scale().
 *
 * The time until a suspected peer is declared dead depends on the grid size; see
 * inf_suspicion_get_rules().
 */
typedef struct
{
  gint64 probe_period_us;
  gint64 indirect_timeout_us;
} InfSwimTiming;

extern const InfSwimTiming inf_swim_default_timing;

/**
 * InfSwim:
 *
 * The SWIM membership and failure detection protocol, as a state machine without I/O. The caller
 * passes in received payloads, commands and the current time. It then reads back the actions to
 * perform and the next deadline.
 */
typedef struct _InfSwim InfSwim;

InfSwim *inf_swim_new (InfMembership *membership, const InfSwimTiming *timing, guint64 seed,
                       guint32 incarnation, guint16 port, gint64 now_us, gint64 now_unix_us);
void inf_swim_free (InfSwim *swim);
void inf_swim_share_verify_cache (InfSwim *swim, InfVerifyCache *verify_cache);

const InfRoster *inf_swim_get_roster (const InfSwim *swim);
guint64 inf_swim_get_session (const InfSwim *swim);
guint32 inf_swim_get_incarnation (const InfSwim *swim);
guint64 inf_swim_get_summary (const InfSwim *swim);
gint64 inf_swim_get_deadline_us (const InfSwim *swim);
const InfPublicKey *inf_swim_find_key (const InfSwim *swim, guint64 hint);

void inf_swim_set_capacity (InfSwim *swim, const InfPeerInfo *capacity, gint64 now_us);
void inf_swim_set_addresses (InfSwim *swim, const InfAddress *addresses, guint n_addresses,
                             gint64 now_us);
void inf_swim_add_known (InfSwim *swim, InfCertificate *certificate, InfPeerRecord *record,
                         const InfAddress *address, gint64 now_us);
const InfPeer *inf_swim_find_seed_peer (const InfSwim *swim, const InfAddress *address);
void inf_swim_add_seed (InfSwim *swim, const InfAddress *address, gint64 now_us);
void inf_swim_add_late_seed (InfSwim *swim, const InfAddress *address, gint64 delay_us,
                             gint64 now_us);
void inf_swim_add_saved_peer (InfSwim *swim, GBytes *certificate, GBytes *record,
                              const InfAddress *address, gint64 now_us);
void inf_swim_network_changed (InfSwim *swim, gint64 now_us);
void inf_swim_use_links (InfSwim *swim);
void inf_swim_set_wall_clock (InfSwim *swim, gint64 now_unix_us, gint64 now_us);
void inf_swim_set_session (InfSwim *swim, guint64 session, gint64 now_us);
void inf_swim_membership_changed (InfSwim *swim, GBytes *statement, gint64 now_us);
void inf_swim_supersede_incarnation (InfSwim *swim, guint32 incarnation, gint64 now_us);
void inf_swim_leave (InfSwim *swim, gint64 now_us);
void inf_swim_tcp_probed (InfSwim *swim, const InfPeerId *peer, InfSwimTcpProbe tcp_probe,
                          gint64 now_us);
void inf_swim_resumed (InfSwim *swim, gint64 gap_us, gint64 now_us);
void inf_swim_set_away (InfSwim *swim, gint64 until_unix_us, gint64 now_us);
void inf_swim_set_supernode (InfSwim *swim, InfSupernode supernode, gboolean is_relay,
                             gint64 now_us);
void inf_swim_set_public_address (InfSwim *swim, const char *text, const InfAddress *ip,
                                  gint64 now_us);
GPtrArray *inf_swim_list_unseen_relays (const InfSwim *swim);
InfPeerRecord *inf_swim_choose_absent_relay (InfSwim *swim);
void inf_swim_greet (InfSwim *swim, guint64 hint, const InfAddress *address, gint64 now_us);
void inf_swim_greet_dead (InfSwim *swim, guint n_peers, gint64 now_us);

void inf_swim_send_to_random (InfSwim *swim, guint n_peers, GBytes *message);
void inf_swim_send_message (InfSwim *swim, const InfPeerId *to, GBytes *message);
gboolean inf_swim_is_message (GBytes *payload);
void inf_swim_receive_multicast (InfSwim *swim, guint64 sender_hint, GBytes *payload);

const InfPublicKey *inf_swim_check_hello (InfSwim *swim, GBytes *payload, gint64 now_us);
gboolean inf_swim_is_hello_fresh (InfSwim *swim, GBytes *payload, const InfAddress *from,
                                  gint64 now_us);
void inf_swim_receive_hello (InfSwim *swim, GBytes *payload, const InfAddress *from, gint64 now_us);
void inf_swim_receive (InfSwim *swim, guint64 sender_hint, GBytes *payload, const InfAddress *from,
                       gint64 now_us);
void inf_swim_tick (InfSwim *swim, gint64 now_us);
InfSwimAction *inf_swim_next_action (InfSwim *swim);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSwimAction, inf_swim_action_free)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSwim, inf_swim_free)
