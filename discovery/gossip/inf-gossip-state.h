#pragma once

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
 * InfGossipState:
 * @incarnation: an upper bound on the SWIM incarnation numbers that this node used in earlier runs
 * @session: the number that identified this node's latest run
 * @windows: (nullable): the replay protection state from inf_sealer_windows_to_variant(); never
 *   floating
 * @peers: (element-type InfGossipStatePeer) (nullable): some peers that were alive
 * @seeds: (element-type InfGossipStateSeed) (nullable): addresses at which to look for the grid,
 *   oldest first
 *
 * The contents of the gossip state file.
 */
typedef struct
{
  guint32 incarnation;
  guint64 session;
  GVariant *windows;
  GArray *peers;
  GArray *seeds;
} InfGossipState;

GArray *inf_gossip_state_peers_new (void);
gboolean inf_gossip_state_load (const char *state_dir, InfGossipState *ret_state, GError **error);
gboolean inf_gossip_state_decode (GBytes *bytes, InfGossipState *ret_state, GError **error);
GBytes *inf_gossip_state_encode (const InfGossipState *state);
gboolean inf_gossip_state_save (const InfGossipState *state, const char *state_dir, GError **error);
void inf_gossip_state_clear (InfGossipState *state);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfGossipState, inf_gossip_state_clear)
