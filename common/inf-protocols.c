#include "common/inf-protocols.h"

/* An incompatible change to a protocol increments its newest version. The oldest version follows
 * when the code for it is removed. */
static const InfProtocols own = {
  .oldest = { [INF_PROTOCOL_LINKS] = 1, [INF_PROTOCOL_JOBS] = 1, [INF_PROTOCOL_FILES] = 1 },
  .newest = { [INF_PROTOCOL_LINKS] = 1, [INF_PROTOCOL_JOBS] = 1, [INF_PROTOCOL_FILES] = 1 },
};

/**
 * inf_protocols_get_own:
 *
 * Returns: (transfer none): what this release speaks
 */
const InfProtocols *
inf_protocols_get_own (void)
{
  return &own;
}

/**
 * inf_protocols_compare:
 * @theirs: what another node speaks
 * @protocol: one of it
 *
 * Returns: 0 when this release and theirs have a version in common; below 0 when theirs is too old,
 *   above 0 when this one is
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
 * @protocols: what a node speaks
 * @ret_bytes: (out): the same as it travels: oldest and newest of each protocol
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
 * @bytes: (array length=size_bytes) (nullable): what a node says, from anyone
 * @ret_protocols: (out): what that means. A protocol that it does not name it speaks in the first
 *   version; what follows those that are known here is of a later release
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
