#include "grid/runtime/sandbox/inf-sandbox-message.h"

#include "common/record/inf-field-filename.h"

#define MAX_REASON_BYTES 3000

static const InfField connect_fields[] = {
  { "id", INF_UINT32 (InfSandboxConnect, id) },
  { "source", INF_UINT32 (InfSandboxConnect, src_index) },
  { "source-port", INF_UINT32 (InfSandboxConnect, src_port) },
  { "port", INF_UINT32 (InfSandboxConnect, dst_port) },
  { "encrypted", INF_BOOLEAN (InfSandboxConnect, keys.are_set) },
  { "send-key", INF_FIXED_BYTES (InfSandboxConnect, keys.send) },
  { "receive-key", INF_FIXED_BYTES (InfSandboxConnect, keys.receive) },
};
const InfRecordType inf_sandbox_connect_type
    = { "sandbox connection", INF_FIELDS (InfSandboxConnect, connect_fields) };

static const InfField dial_fields[] = {
  { "peer", INF_UINT32 (InfSandboxDial, peer_index), .min = INF_SANDBOX_FIRST_HOST_INDEX },
  { "peer-port", INF_UINT16 (InfSandboxDial, peer_port), .min = 1 },
  { "port", INF_UINT16 (InfSandboxDial, own_port), .min = 1 },
  { "shared", INF_BOOLEAN (InfSandboxDial, is_shared) },
  { "registered", INF_BOOLEAN (InfSandboxDial, is_registered) },
};
const InfRecordType inf_sandbox_dial_type
    = { "sandbox dial event", INF_FIELDS (InfSandboxDial, dial_fields) };

static const InfField keys_fields[] = {
  { "encrypted", INF_BOOLEAN (InfSealKeys, are_set) },
  { "send-key", INF_FIXED_BYTES (InfSealKeys, send) },
  { "receive-key", INF_FIXED_BYTES (InfSealKeys, receive) },
};
const InfRecordType inf_sandbox_keys_type
    = { "direct socket keys", INF_FIELDS (InfSealKeys, keys_fields) };

static const InfField sockets_fields[] = {
  { "buffer-bytes", INF_UINT64 (InfSandboxSockets, buffer_bytes) },
  { "closed", INF_BYTES (InfSandboxSockets, closed),
    .max = INF_SANDBOX_MAX_DIRECT_SOCKETS * sizeof (guint64) },
};
const InfRecordType inf_sandbox_sockets_type
    = { "direct socket report", INF_FIELDS (InfSandboxSockets, sockets_fields),
        .max_size_bytes = INF_SANDBOX_MAX_MESSAGE_BYTES };

static const InfField exec_fields[] = {
  { "id", INF_UINT32 (InfSandboxExec, id) },
  { "argv", INF_FILENAMES (InfSandboxExec, argv) },
  { "directory", INF_FILENAME (InfSandboxExec, cwd) },
};
const InfRecordType inf_sandbox_exec_type
    = { "sandbox command", INF_FIELDS (InfSandboxExec, exec_fields),
        .max_size_bytes = INF_SANDBOX_MAX_MESSAGE_BYTES };

static const InfField kill_fields[] = { { "id", INF_UINT32 (InfSandboxKill, id) } };
const InfRecordType inf_sandbox_kill_type
    = { "sandbox kill request", INF_FIELDS (InfSandboxKill, kill_fields) };

static const InfField freeze_fields[] = { { "frozen", INF_BOOLEAN (InfSandboxFreeze, is_frozen) } };
const InfRecordType inf_sandbox_freeze_type
    = { "sandbox freeze request", INF_FIELDS (InfSandboxFreeze, freeze_fields) };

static const InfField syn_fields[] = {
  { "peer", INF_UINT32 (InfTcpSyn, peer_index) },
  { "peer-port", INF_UINT32 (InfTcpSyn, peer_port) },
  { "port", INF_UINT32 (InfTcpSyn, own_port) },
  { "sequence", INF_UINT32 (InfTcpSyn, sequence) },
};
const InfRecordType inf_sandbox_syn_type = { "sandbox SYN", INF_FIELDS (InfTcpSyn, syn_fields) };

static const InfField reply_fields[] = {
  { "id", INF_UINT32 (InfSandboxReply, id) },
  { "wait-status", INF_INT32 (InfSandboxReply, wait_status) },
  { "refused", INF_BOOLEAN (InfSandboxReply, is_refused) },
  { "unregistered", INF_BOOLEAN (InfSandboxReply, is_unregistered) },
  { "problem", INF_STRING (InfSandboxReply, problem), .max = MAX_REASON_BYTES,
    .flags = INF_FIELD_NULLABLE | INF_FIELD_SANITIZED },
};
const InfRecordType inf_sandbox_reply_type
    = { "sandbox reply", INF_FIELDS (InfSandboxReply, reply_fields) };

static const InfField failure_fields[] = {
  { "cause", INF_HOST_CAUSE (InfSandboxFailure, cause) },
  { "over-limit", INF_BOOLEAN (InfSandboxFailure, is_over_limit) },
};
const InfRecordType inf_sandbox_failure_type
    = { "sandbox failure", INF_FIELDS (InfSandboxFailure, failure_fields) };

static const InfField discarded_fields[] = { { "paths", INF_STRV (InfSandboxDiscarded, paths) } };
const InfRecordType inf_sandbox_discarded_type
    = { "discarded file list", INF_FIELDS (InfSandboxDiscarded, discarded_fields),
        .max_size_bytes = INF_SANDBOX_MAX_MESSAGE_BYTES };

const InfRecordType inf_sandbox_terminate_type = { "sandbox terminate request" };
const InfRecordType inf_sandbox_stop_type = { "sandbox stop request" };
const InfRecordType inf_sandbox_ready_type = { "sandbox ready event" };
const InfRecordType inf_sandbox_terminated_type = { "sandbox terminated event" };
const InfRecordType inf_sandbox_damage_type = { "sandbox damage event" };
const InfRecordType inf_sandbox_descriptor_type = { "descriptor" };
const InfRecordType inf_sandbox_lookups_type = { "sandbox lookup table" };

const InfRecordType *const inf_sandbox_request_types[] = {
  &inf_sandbox_syn_type,  &inf_sandbox_connect_type, &inf_sandbox_exec_type,
  &inf_sandbox_kill_type, &inf_sandbox_sockets_type, &inf_sandbox_terminate_type,
  &inf_sandbox_stop_type, &inf_sandbox_freeze_type,  NULL,
};
const InfRecordType *const inf_sandbox_event_types[] = {
  &inf_sandbox_descriptor_type, &inf_sandbox_syn_type,        &inf_sandbox_reply_type,
  &inf_sandbox_failure_type,    &inf_sandbox_dial_type,       &inf_sandbox_discarded_type,
  &inf_sandbox_ready_type,      &inf_sandbox_terminated_type, &inf_resource_use_type,
  &inf_sandbox_lookups_type,    &inf_sandbox_damage_type,     NULL,
};

/* Sends @fd, which it closes, over the SOCK_SEQPACKET socket @socket_fd. -1 sends none. */
gboolean
inf_sandbox_send_descriptor (int socket_fd, int fd)
{
  g_autoptr (InfSocketMessage) message
      = inf_socket_message_new (&inf_sandbox_descriptor_type, NULL);

  if (fd >= 0)
    inf_socket_message_add_fd (message, fd);
  return inf_socket_message_send (message, socket_fd, NULL);
}
