#pragma once

#include "grid/runtime/net/inf-net-protocol.h"
#include "grid/runtime/sandbox/inf-sandbox.h"
#include "libinfinity/views/inf-network-use.h"

#define INF_TYPE_DIRECT_SOCKETS (inf_direct_sockets_get_type ())
G_DECLARE_FINAL_TYPE (InfDirectSockets, inf_direct_sockets, INF, DIRECT_SOCKETS, GObject)

/**
 * InfDirectSockets:
 *
 * Gives the ranks in one sandbox real TCP connections to the job's other hosts.
 *
 * Signals:
 * `broken` (InfCause *cause): a connection cannot recover, so the job must end
 */

gboolean inf_direct_sockets_can_encrypt (void);
void inf_direct_sockets_configure_sandbox (InfSandboxConfig *config, gboolean is_unencrypted);

InfDirectSockets *inf_direct_sockets_new (InfLinks *links, InfSandbox *sandbox,
                                          const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                                          guint own_index, GPtrArray *participants,
                                          gboolean is_unencrypted, gint64 grace_us);
void inf_direct_sockets_stop (InfDirectSockets *sockets);
void inf_direct_sockets_serve (InfDirectSockets *sockets, InfRpcCall *call, int fd);

InfNetworkUse inf_direct_sockets_get_use (InfDirectSockets *sockets);
guint64 inf_direct_sockets_get_traffic_bytes (InfDirectSockets *sockets);
