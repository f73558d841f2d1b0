#pragma once

#include "common/record/inf-record.h"
#include "discovery/gossip/message/inf-address.h"

#include <glib.h>

#define INF_GOSSIP_STATE_MAX_PEERS 64
#define INF_GOSSIP_STATE_MAX_SEEDS 64

/**
 * InfGossipStatePeer:
 * @address: where the peer was last reached, if @has_address is set
 * @certificate: the peer's certificate, not yet verified
 * @record: the peer's signed description of itself, not yet verified
 *
 * A saved peer, with everything needed to contact it right after a restart.
 */
typedef struct
{
  gboolean has_address;
  InfAddress address;
  GBytes *certificate;
  GBytes *record;
} InfGossipStatePeer;

/**
 * InfGossipStateSeed:
 * @is_manual: whether the user added the address; otherwise it came from the invite
 *
 * A saved address at which to look for the grid (a seed).
 */
typedef struct
{
  InfAddress address;
  gboolean is_manual;
} InfGossipStateSeed;

/**
 * InfGossipPlace:
 * @mac: a hardware address of the machine, or 0
 * @installed_unix_us: when the node first ran on that machine
 * @address: the node's address; its port is 0 if it is unknown
 *
 * Where the node last ran.
 */
typedef struct
{
  guint64 mac;
  gint64 installed_unix_us;
  InfAddress address;
} InfGossipPlace;

/**
 * InfGossipState:
 * @incarnation: an upper bound on the SWIM incarnation numbers that this node used in earlier runs
 * @session: the number that identified this node's latest run
 * @windows: the replay protection state from inf_sealer_save_windows()
 * @peers: (element-type InfGossipStatePeer): some peers that were alive
 * @seeds: (element-type InfGossipStateSeed): addresses at which to look for the grid, oldest first
 *
 * The contents of the gossip state file.
 */
typedef struct
{
  guint32 incarnation;
  guint64 session;
  GPtrArray *windows;
  GPtrArray *peers;
  GPtrArray *seeds;
  InfGossipPlace place;
} InfGossipState;

extern const InfRecordType inf_gossip_state_type, inf_gossip_state_peer_type,
    inf_gossip_state_seed_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGossipState, inf_record_unref)
