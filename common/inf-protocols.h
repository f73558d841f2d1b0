#pragma once

#include <glib.h>

/**
 * InfProtocolKind:
 * @INF_PROTOCOL_LINKS: link framing
 * @INF_PROTOCOL_JOBS: lease messages between a submitter and its hosts, and the job's network
 * @INF_PROTOCOL_FILES: object transfer
 * @INF_PROTOCOL_CHAT: rooms and direct messages
 *
 * The protocols for which two nodes need the same version. Gossip is not versioned, because all
 * members receive it, so it may only be extended.
 */
typedef enum
{
  INF_PROTOCOL_LINKS,
  INF_PROTOCOL_JOBS,
  INF_PROTOCOL_FILES,
  INF_PROTOCOL_CHAT,
} InfProtocolKind;

#define INF_N_PROTOCOLS (INF_PROTOCOL_CHAT + 1)
#define INF_PROTOCOLS_SIZE_BYTES (2 * INF_N_PROTOCOLS)

typedef struct
{
  guint8 versions[INF_N_PROTOCOLS]; /* by InfProtocolKind */
} InfProtocols;

const InfProtocols *inf_protocols_get_own (void);
int inf_protocols_compare (const InfProtocols *theirs, InfProtocolKind protocol);

void inf_protocols_to_bytes (const InfProtocols *protocols,
                             guint8 ret_bytes[INF_PROTOCOLS_SIZE_BYTES]);
void inf_protocols_from_bytes (const guint8 *bytes, gsize size_bytes, InfProtocols *ret_protocols);
