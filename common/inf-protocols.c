#include "common/inf-protocols.h"

#include <string.h>

/* Increment a protocol's version for an incompatible change. */
static const InfProtocols own = { {
    [INF_PROTOCOL_LINKS] = 1,
    [INF_PROTOCOL_JOBS] = 5,
    [INF_PROTOCOL_FILES] = 2,
    [INF_PROTOCOL_CHAT] = 2,
} };

/**
 * inf_protocols_get_own:
 *
 * Returns: (transfer none): the versions that this release supports
 */
const InfProtocols *
inf_protocols_get_own (void)
{
  return &own;
}

/**
 * inf_protocols_compare:
 * @theirs: the versions that another node supports
 *
 * Returns: 0 if both have the same version of @protocol, -1 if the other node is too old, or 1 if
 *   this node is
 */
int
inf_protocols_compare (const InfProtocols *theirs, InfProtocolKind protocol)
{
  int difference = theirs->versions[protocol] - own.versions[protocol];

  return CLAMP (difference, -1, 1);
}

/**
 * inf_protocols_to_bytes:
 * @ret_bytes: (out): the wire format: the version of each protocol, twice
 */
void
inf_protocols_to_bytes (const InfProtocols *protocols, guint8 ret_bytes[INF_PROTOCOLS_SIZE_BYTES])
{
  for (guint i = 0; i < INF_N_PROTOCOLS; i++)
    memset (&ret_bytes[2 * i], protocols->versions[i], 2);
}

/**
 * inf_protocols_from_bytes:
 * @bytes: (array length=size_bytes) (nullable): untrusted
 * @ret_protocols: (out)
 *
 * Decodes the wire format. Missing protocols default to version 1. Extra bytes come from a newer
 * release and are ignored.
 */
void
inf_protocols_from_bytes (const guint8 *bytes, gsize size_bytes, InfProtocols *ret_protocols)
{
  for (guint i = 0; i < INF_N_PROTOCOLS; i++)
    ret_protocols->versions[i] = 2 * i + 1 < size_bytes ? bytes[2 * i + 1] : 1;
}
