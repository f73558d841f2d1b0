#pragma once

#include "common/record/inf-record.h"

/**
 * InfForwardReason:
 * @INF_FORWARD_NONE: this host knows no reason; another host of the job may
 * @INF_FORWARD_OTHER_TRANSPORT: the socket is not one of an MPI library that can be encrypted
 * @INF_FORWARD_SHARED_SOCKET: the program duplicated a socket, or added it to an epoll set, before
 *   connecting it
 * @INF_FORWARD_TOO_MANY: the job has too many direct sockets on this host
 * @INF_FORWARD_DIAL_FAILED: a direct connection to another host could not be made
 * @INF_FORWARD_OTHER_SUBNET: the link to another host is relayed, or leaves the subnet
 * @INF_FORWARD_NO_TLS: only in stored jobs from before 0.13.0, which needed the `tls` module
 * @INF_FORWARD_NO_CIPHER: this host has no AES instructions, or was built without the cipher
 * @INF_FORWARD_UNSUPPORTED: this host's kernel or container cannot supervise a job's sockets
 * @INF_FORWARD_REFUSED: this host's owner has turned direct sockets off
 *
 * Why the daemons forward connections between ranks, instead of giving them direct sockets. Later
 * values affect more connections; the last four affect all connections of the host.
 */
typedef enum
{
  INF_FORWARD_NONE,
  INF_FORWARD_OTHER_TRANSPORT,
  INF_FORWARD_SHARED_SOCKET,
  INF_FORWARD_TOO_MANY,
  INF_FORWARD_DIAL_FAILED,
  INF_FORWARD_OTHER_SUBNET,
  INF_FORWARD_NO_TLS,
  INF_FORWARD_NO_CIPHER,
  INF_FORWARD_UNSUPPORTED,
  INF_FORWARD_REFUSED,
} InfForwardReason;

/**
 * InfNetworkUse:
 * @has_direct: whether a rank has received a direct socket
 * @reason: the highest value that has applied
 *
 * How the ranks on one host of a job have reached the other hosts so far.
 */
typedef struct
{
  gboolean has_direct;
  InfForwardReason reason;
} InfNetworkUse;

extern const InfRecordType inf_network_use_type;
extern const char *const inf_forward_reason_names[];

gboolean inf_network_use_merge (InfNetworkUse *use, InfNetworkUse other);
char *inf_network_use_describe (GPtrArray *usage, gboolean is_unencrypted);
