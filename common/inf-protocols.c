#include "common/inf-protocols.h"

/* The protocol versions that this release supports. Increment a protocol's newest version for an
 * incompatible change. Increment its oldest version when support for that version is removed. */
static const InfProtocols own = {
  .oldest = { [INF_PROTOCOL_LINKS] = 1,
              [INF_PROTOCOL_JOBS] = 5,
              [INF_PROTOCOL_FILES] = 2,
              [INF_PROTOCOL_CHAT] = 2 },
  .newest = { [INF_PROTOCOL_LINKS] = 1,
              [INF_PROTOCOL_JOBS] = 5,
              [INF_PROTOCOL_FILES] = 2,
              [INF_PROTOCOL_CHAT] = 2 },
};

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
 * Returns: 0 if there is a common version of @protocol, -1 if the other node is too old, or 1 if
 *   this node is
 */
int
inf_protocols_compare (const InfProtocols *theirs, InfProtocolKind protocol)
{
  if (theirs->newest[protocol] < own.oldest[protocol])
    return -1;
  return theirs->oldest[protocol] > own.newest[protocol] ? 1 : 0;
}

/**
 * inf_protocols_to_bytes:
 * @ret_bytes: (out): the wire format: the oldest and newest version of each protocol
 */
void
inf_protocols_to_bytes (const InfProtocols *protocols, guint8 ret_bytes[INF_PROTOCOLS_SIZE_BYTES])
{
  for (guint i = 0; i < INF_N_PROTOCOLS; i++)
    {
      ret_bytes[2 * i] = protocols->oldest[i];
      ret_bytes[2 * i + 1] = protocols->newest[i];
    }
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
    {
      gboolean is_named = size_bytes >= 2 * (i + 1);
      ret_protocols->oldest[i] = is_named ? bytes[2 * i] : 1;
      ret_protocols->newest[i] = is_named ? bytes[2 * i + 1] : 1;
    }
}
