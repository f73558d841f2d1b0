#include "discovery/gossip/inf-gossip-state.h"

#include "discovery/gossip/message/inf-datagram-seal.h"

static const InfField address_fields[] = {
  { "ip", INF_FIXED_BYTES (InfAddress, ip) },
  { "port", INF_UINT16 (InfAddress, port) },
  { "scope", INF_UINT32 (InfAddress, scope) },
};
static const InfRecordType address_type = { "address", INF_FIELDS (InfAddress, address_fields) };

static const InfField peer_fields[] = {
  { "has-address", INF_BOOLEAN (InfGossipStatePeer, has_address) },
  { "address", INF_RECORD (InfGossipStatePeer, address, address_type) },
  { "certificate", INF_BYTES (InfGossipStatePeer, certificate) },
  { "record", INF_BYTES (InfGossipStatePeer, record) },
};
const InfRecordType inf_gossip_state_peer_type
    = { "saved peer", INF_FIELDS (InfGossipStatePeer, peer_fields) };

static const InfField seed_fields[] = {
  { "address", INF_RECORD (InfGossipStateSeed, address, address_type) },
  { "manual", INF_BOOLEAN (InfGossipStateSeed, is_manual) },
};
const InfRecordType inf_gossip_state_seed_type
    = { "saved seed", INF_FIELDS (InfGossipStateSeed, seed_fields) };

static const InfField state_fields[] = {
  { "incarnation", INF_UINT32 (InfGossipState, incarnation) },
  { "session", INF_UINT64 (InfGossipState, session) },
  { "windows", INF_LIST (InfGossipState, windows, inf_saved_window_type) },
  { "peers", INF_LIST (InfGossipState, peers, inf_gossip_state_peer_type),
    .max = INF_GOSSIP_STATE_MAX_PEERS },
  { "seeds", INF_LIST (InfGossipState, seeds, inf_gossip_state_seed_type),
    .max = INF_GOSSIP_STATE_MAX_SEEDS },
  { "mac", INF_UINT64 (InfGossipState, place.mac) },
  { "installed", INF_INT64 (InfGossipState, place.installed_unix_us) },
  { "address", INF_RECORD (InfGossipState, place.address, address_type) },
};
const InfRecordType inf_gossip_state_type
    = { "gossip state", INF_FIELDS (InfGossipState, state_fields), .max_size_bytes = 4 << 20 };
