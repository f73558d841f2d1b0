#include "libinfinity/views/inf-node-view.h"

static const InfField connection_fields[] = {
  { "reason", INF_STRING (InfConnectionView, reason),
    .help = "Empty, or a code that depends on the state. offline: owner, failed. connecting: "
            "searching, no-response, no-network. connected: alone (no other node has joined), "
            "no-response (all peers are gone). disconnecting: finishing, stopping" },
  { "message", INF_STRING (InfConnectionView, message),
    .help = "The error message for the reason 'failed'; otherwise empty" },
  { "removed", INF_BOOLEAN (InfConnectionView, is_removed),
    .help = "Whether peers reject this node because it was removed from the grid" },
  { "since-unix", INF_INT64 (InfConnectionView, since_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When the state or the reason last changed" },
  { "peers-found", INF_UINT32 (InfConnectionView, n_peers_found), .help = "The peers in contact" },
  { "peers-known", INF_UINT32 (InfConnectionView, n_peers_known),
    .help = "All known peers that have not left" },
  { "leases-left", INF_UINT32 (InfConnectionView, n_leases_left),
    .help = "The leases that a disconnect is waiting for" },
  { "jobs-left", INF_UINT32 (InfConnectionView, n_jobs_left),
    .help = "The jobs that a disconnect is waiting for" },
  { "newer-peer", INF_STRING (InfConnectionView, newer_peer),
    .help = "A live peer whose release is too new to work with this node; empty if none" },
  { "older-peer", INF_STRING (InfConnectionView, older_peer),
    .help = "A live peer whose release is too old to work with this node; empty if none" },
  { "other-arch", INF_STRING (InfConnectionView, other_arch),
    .help = "Another architecture in the grid; empty if most nodes have this node's" },
};
const InfRecordType inf_connection_view_type
    = { "connection detail", INF_FIELDS (InfConnectionView, connection_fields),
        INF_RECORD_DICTIONARY };

static const InfField capability_fields[] = {
  { "name", INF_STRING (InfCapabilityView, name) },
  { "available", INF_BOOLEAN (InfCapabilityView, is_available), .help = "Whether it works" },
  { "found", INF_STRING (InfCapabilityView, found), .help = "What was detected" },
  { "reason", INF_STRING (InfCapabilityView, reason), .help = "Why it is needed" },
  { "fix", INF_STRING (InfCapabilityView, fix), .help = "A command that fixes it" },
};
const InfRecordType inf_capability_view_type
    = { "capability", INF_FIELDS (InfCapabilityView, capability_fields) };

#define UNLESS_LOCKED INF_PRESENCE (InfNodeView, has_account)

static const InfField node_fields[] = {
  { "name", INF_STRING (InfNodeView, name) },
  { "id", INF_STRING (InfNodeView, id), .help = "Its peer id" },
  { "connection", INF_STRING (InfNodeView, connection),
    .help = "The connection state, as in Node1.State. If it is locked or moved, the keys about the "
            "port, grid, jobs and credits are absent" },
  { "connection-detail", INF_RECORD (InfNodeView, detail, inf_connection_view_type) },
  { "grid", INF_STRING (InfNodeView, grid), UNLESS_LOCKED,
    .help = "The name of its grid, or empty" },
  { "grid-id", INF_STRING (InfNodeView, grid_id), UNLESS_LOCKED },
  { "version", INF_STRING (InfNodeView, version), .help = "The Infinity version" },
  { "state-directory", INF_STRING (InfNodeView, state_dir) },
  { "warnings", INF_STRV (InfNodeView, warnings),
    .help = "Messages about damaged files in that directory" },
  { "is-founder", INF_BOOLEAN (InfNodeView, is_founder), UNLESS_LOCKED,
    .help = "Whether this node created its grid" },
  { "peers-alive", INF_UINT32 (InfNodeView, n_peers_alive),
    .help = "The number of live peers, not counting this node" },
  { "port", INF_UINT32 (InfNodeView, port), UNLESS_LOCKED },
  { "capabilities", INF_LIST (InfNodeView, capabilities, inf_capability_view_type),
    .help = "The machine's capabilities" },
  { "hosting", INF_BOOLEAN (InfNodeView, is_hosting),
    .help = "Whether the owner has enabled hosting" },
  { "blocked-reason", INF_STRING (InfNodeView, blocked_reason),
    .help = "Why this node cannot host jobs, or empty" },
  { "sharing", INF_RECORD (InfNodeView, sharing, inf_sharing_view_type),
    .help = "As in Host1.State" },
  { "leases", INF_UINT32 (InfNodeView, n_leases), .help = "The number of jobs hosted now" },
  { "chat-ranks", INF_STRV (InfNodeView, chat_ranks), .help = "As from Chat1.ListRanks" },
  { "jobs-active", INF_UINT32 (InfNodeView, n_jobs_active), UNLESS_LOCKED,
    .help = "The number of active jobs" },
  { "dht-under-replicated-keys", INF_UINT32 (InfNodeView, n_under_replicated_keys), UNLESS_LOCKED,
    .help = "The DHT keys on this node that have too few copies online" },
  { "balance", INF_INT64 (InfNodeView, balance), INF_PRESENCE (InfNodeView, has_balance),
    .unit = INF_UNIT_MICROCREDITS },
  { "rate", INF_INT64 (InfNodeView, rate), INF_PRESENCE (InfNodeView, has_balance),
    .unit = INF_UNIT_MICROCREDITS, .help = "The change of the balance per second" },
  { "standby", INF_RECORD (InfNodeView, standby, inf_standby_view_type),
    INF_PRESENCE (InfNodeView, has_standby),
    .help = "Whether this node can switch off. It is absent while the node is disconnected" },
  { "held-jobs", INF_LIST (InfNodeView, guests, inf_guest_view_type),
    INF_PRESENCE (InfNodeView, has_standby), .help = "As in Host1.HeldJobs; absent likewise" },
};
const InfRecordType inf_node_view_type
    = { "node", INF_FIELDS (InfNodeView, node_fields), INF_RECORD_DICTIONARY };

/* @state: (nullable): the value of Node1.State */
gboolean
inf_node_state_is_locked (const char *state)
{
  return g_strcmp0 (state, "locked") == 0 || g_strcmp0 (state, "moved") == 0;
}
