#pragma once

#include "common/inf-resource-use.h"
#include "common/record/inf-socket-message.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "grid/runtime/sandbox/inf-tcp-syn.h"
#include "grid/runtime/seal/inf-seal-protocol.h"
#include "libinfinity/views/inf-cause.h"

/* The messages between infinityd and infinity-sandbox. The daemon first sends an #InfSandboxConfig.
 * Requests have ids, because replies can arrive in any order. */

/* Connects to a process that is listening or waiting in connect(). The reply carries the socket.
 * If the request carries a direct socket, the listening process gets that instead. */
typedef struct
{
  guint id;
  guint src_index;
  guint src_port;
  guint dst_port;
  InfSealKeys keys; /* of the direct socket */
} InfSandboxConnect;

#define INF_SANDBOX_MAX_DIRECT_SOCKETS 4096

/* A rank is connecting to another host. The message carries a socket, which the daemon closes, or
 * answers with an #InfSealKeys that carries a direct socket, or none if the port is closed. */
typedef struct
{
  guint peer_index;
  guint16 peer_port;
  guint16 own_port;
  gboolean is_shared;     /* the rank's socket cannot be replaced */
  gboolean is_registered; /* the rank can encrypt it */
} InfSandboxDial;

/* What the daemon knows about the job's direct sockets. */
typedef struct
{
  guint64 buffer_bytes;
  GBytes *closed; /* a guint64, the SO_COOKIE, for each that has closed since the last message */
} InfSandboxSockets;

/* Runs a command, and carries its three standard streams. The reply comes when it has exited. */
typedef struct
{
  guint id;
  const char *const *argv;
  const char *cwd;
} InfSandboxExec;

typedef struct
{
  guint id; /* of the command */
} InfSandboxKill;

typedef struct
{
  gboolean is_frozen; /* FALSE thaws the job */
} InfSandboxFreeze;

typedef struct
{
  guint id;
  int wait_status;          /* of a command */
  gboolean is_refused;      /* whether a connection failed because nothing is listening */
  gboolean is_unregistered; /* or because the listener cannot encrypt */
  const char *problem;      /* NULL on success */
} InfSandboxReply;

typedef struct
{
  InfCause *cause; /* why the sandbox is ending */
  gboolean is_over_limit;
} InfSandboxFailure;

typedef struct
{
  char **paths; /* the files left in /tmp and /dev/shm */
} InfSandboxDiscarded;

/* From the daemon. The last two have no fields: "terminate" sends SIGTERM to the program, and
 * "stop" kills everything. */
extern const InfRecordType inf_sandbox_connect_type, inf_sandbox_exec_type, inf_sandbox_kill_type,
    inf_sandbox_sockets_type, inf_sandbox_freeze_type, inf_sandbox_terminate_type,
    inf_sandbox_stop_type;
/* An #InfTcpSyn. The sandbox reports that a process is waiting in connect(), and the daemon sends
 * it back to refuse the connection. */
extern const InfRecordType inf_sandbox_syn_type;
/* From the sandbox. The last two have no fields: "ready" carries the proxy socket, and "terminated"
 * means that all signaled processes have exited. "discarded" is sent on exit, even after a failure,
 * and so is an #InfResourceUse. */
extern const InfRecordType inf_sandbox_reply_type, inf_sandbox_failure_type, inf_sandbox_dial_type,
    inf_sandbox_discarded_type, inf_sandbox_ready_type, inf_sandbox_terminated_type;

/* From the sandbox, without fields: a rank has received a damaged record. */
extern const InfRecordType inf_sandbox_damage_type;
/* The reply to an #InfSandboxDial. */
extern const InfRecordType inf_sandbox_keys_type;

/* The messages that each side accepts after the configuration, for inf_socket_message_receive(). */
extern const InfRecordType *const inf_sandbox_request_types[], *const inf_sandbox_event_types[];

/* A message without fields that carries one descriptor. Before "ready", the sandbox sends the
 * overlay of its job directory in this way. */
extern const InfRecordType inf_sandbox_descriptor_type;
/* Likewise, and carries the file with the #InfLookupTable. */
extern const InfRecordType inf_sandbox_lookups_type;

gboolean inf_sandbox_send_descriptor (int socket_fd, int fd);
