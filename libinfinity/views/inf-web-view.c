#include "libinfinity/views/inf-web-view.h"

static const InfField resource_fields[] = {
  { "sha256", INF_STRING (InfResourceView, sha256), .help = "The hash in hexadecimal" },
  { "size", INF_UINT64 (InfResourceView, size_bytes), .unit = INF_UNIT_BYTES, .help = "The size" },
  { "name", INF_STRING (InfResourceView, name), .help = "The file name" },
  { "added-unix", INF_INT64 (InfResourceView, added_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .flags = INF_FIELD_OPTIONAL,
    .help = "When this node stored it; missing if only other nodes have it" },
  { "found", INF_LIST (InfResourceView, found, inf_finding_view_type), .flags = INF_FIELD_OPTIONAL,
    .help = "The other nodes that have it" },
};
const InfRecordType inf_resource_view_type
    = { "HTTP resource", INF_FIELDS (InfResourceView, resource_fields), INF_RECORD_DICTIONARY };

static const InfField live_node_fields[] = {
  { "name", INF_STRING (InfLiveNodeView, name), .help = "The name of the member or guest" },
  { "address", INF_STRING (InfLiveNodeView, address), .help = "Its HOST:PORT" },
  { "state", INF_STRING (InfLiveNodeView, state), .help = "alive or suspect" },
  { "guest", INF_BOOLEAN (InfLiveNodeView, is_guest), .help = "Whether it registered over HTTP" },
  { "supernode", INF_BOOLEAN (InfLiveNodeView, is_supernode),
    .help = "Whether it holds a registry of shared files" },
};
const InfRecordType inf_live_node_view_type
    = { "live node", INF_FIELDS (InfLiveNodeView, live_node_fields), INF_RECORD_DICTIONARY };
