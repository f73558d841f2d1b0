#pragma once

#include <glib.h>

/**
 * InfProtocolKind:
 * @INF_PROTOCOL_LINKS: the frames of a link
 * @INF_PROTOCOL_JOBS: what a submitter and its hosts say about leases, and the network between
 *   them
 * @INF_PROTOCOL_FILES: how objects are sent
 *
 * What two nodes need a common version of. Gossip is not among them: it is heard by all members,
 * and changes by additions only.
 */
typedef enum
{
  INF_PROTOCOL_LINKS,
  INF_PROTOCOL_JOBS,
  INF_PROTOCOL_FILES,
} InfProtocolKind;

#define INF_N_PROTOCOLS (INF_PROTOCOL_FILES + 1)
#define INF_PROTOCOLS_SIZE_BYTES (2 * INF_N_PROTOCOLS)

/**
 * InfProtocols:
 * @oldest: the oldest version of each #InfProtocolKind that a node speaks
 * @newest: the newest one; it speaks all between them too
 */
typedef struct
{
  guint8 oldest[INF_N_PROTOCOLS];
  guint8 newest[INF_N_PROTOCOLS];
} InfProtocols;

const InfProtocols *inf_protocols_get_own (void);
int inf_protocols_compare (const InfProtocols *theirs, InfProtocolKind protocol);

void inf_protocols_to_bytes (const InfProtocols *protocols,
                             guint8 ret_bytes[INF_PROTOCOLS_SIZE_BYTES]);
void inf_protocols_from_bytes (const guint8 *bytes, gsize size_bytes, InfProtocols *ret_protocols);
