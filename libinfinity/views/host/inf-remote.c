#include "libinfinity/views/host/inf-remote.h"

static const char *const actions[]
    = { "jobs", "leases", "status", "show", "set", "pause", "resume", "stop-lease", NULL };

static const InfField request_fields[] = {
  { "action", INF_ENUM (InfRemoteRequest, action, actions), .flags = INF_FIELD_REQUIRED },
  { "policy", INF_DICTIONARY (InfRemoteRequest, policy), .help = "As in Host1.SetPolicy" },
  { "until", INF_STRING (InfRemoteRequest, until), .max = 16, .help = "As in Host1.Pause" },
  { "seconds", INF_UINT32 (InfRemoteRequest, seconds), .unit = INF_UNIT_SECONDS,
    .help = "As in Host1.Pause" },
  { "running", INF_STRING (InfRemoteRequest, running), .max = 16, .help = "As in Host1.Pause" },
  { "lease", INF_STRING (InfRemoteRequest, lease), .max = 64, .help = "As in Host1.StopLease" },
};
const InfRecordType inf_remote_request_type
    = { "remote request", INF_FIELDS (InfRemoteRequest, request_fields), INF_RECORD_DICTIONARY };

static const char *const outcomes[] = { "done", "skipped", "failed", "no-response", NULL };

#define DISK_USE                                                                                   \
  .flags = INF_FIELD_OPTIONAL, .unit = INF_UNIT_BYTES, .help = "For 'status', as in Node1.CheckDisk"

static const InfField reply_fields[] = {
  { "node", INF_STRING (InfRemoteReply, node), .help = "The node's name" },
  { "outcome", INF_ENUM (InfRemoteReply, outcome, outcomes),
    .help = "A node is skipped if it is not managed, or lacks the lease" },
  { "error", INF_STRING (InfRemoteReply, error), .max = 512, .flags = INF_FIELD_SANITIZED,
    .help = "The reason, unless 'done'" },
  { "leases", INF_LIST (InfRemoteReply, leases, inf_lease_view_type), .max = 1024,
    .help = "For 'jobs' and 'leases'; without programs and progress" },
  { "status", INF_RECORD (InfRemoteReply, status, inf_node_view_type),
    INF_PRESENCE (InfRemoteReply, has_status), .help = "For the other actions" },
  { "settings", INF_RECORD (InfRemoteReply, settings, inf_remote_settings_type),
    INF_PRESENCE (InfRemoteReply, has_status),
    .help = "For the other actions, as in Host1.Policy" },
  { "configured-port", INF_UINT32 (InfRemoteReply, configured_port), .flags = INF_FIELD_OPTIONAL,
    .help = "As in Node1.ConfiguredPort" },
  { "results-bytes", INF_UINT64 (InfRemoteReply, results_bytes), DISK_USE },
  { "jobs-bytes", INF_UINT64 (InfRemoteReply, jobs_bytes), DISK_USE },
  { "disk-bytes", INF_UINT64 (InfRemoteReply, disk_bytes), DISK_USE },
};
const InfRecordType inf_remote_reply_type
    = { "remote reply", INF_FIELDS (InfRemoteReply, reply_fields), INF_RECORD_DICTIONARY,
        .max_size_bytes = 1 << 20 };
