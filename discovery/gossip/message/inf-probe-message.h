#pragma once

#include <glib.h>

#define INF_PROBE_MAX_LIVENESS 16
#define INF_PROBE_MAX_RECORDS 4
#define INF_PROBE_MAX_STATEMENT_BYTES 720
#define INF_PROBE_MAX_COORDINATE_BYTES 32

/**
 * InfProbeType:
 * @INF_PROBE_PING: requests an ack
 * @INF_PROBE_ACK: replies to a ping, or reports that the target of a ping request replied
 * @INF_PROBE_PING_REQUEST: asks the recipient to ping a third node, the target (SWIM's ping-req)
 * @INF_PROBE_GOSSIP: only carries piggybacked updates
 * @INF_PROBE_NACK: reports that the target of a ping request did not reply
 */
typedef enum
{
  INF_PROBE_PING = 1,
  INF_PROBE_ACK = 2,
  INF_PROBE_PING_REQUEST = 3,
  INF_PROBE_GOSSIP = 4,
  INF_PROBE_NACK = 5,
} InfProbeType;

/**
 * InfProbe:
 * @sequence: the number that matches an ack or nack to its ping
 * @target: the short ID (hint) of the peer that is probed through a third node, otherwise 0
 * @summary: a hash of the sender's peer list
 * @coordinate: (nullable): in direct acks, the sender's network coordinate, optionally followed by
 *   the address that the ping came from
 * @liveness: (element-type GBytes) (nullable): failure reports (#InfAccusation) and their denials
 *   (#InfHeartbeat)
 * @records: (element-type GBytes) (nullable): signed peer records, and lists that give only the
 *   records' versions (briefs)
 * @statement: (nullable): the newest change to the grid's membership
 *
 * A failure detector message with piggybacked updates. The last four fields are opaque at this
 * layer, and the receiver must validate them.
 */
typedef struct
{
  InfProbeType type;
  guint32 sequence;
  guint64 target;
  guint64 summary;
  GBytes *coordinate;
  GPtrArray *liveness;
  GPtrArray *records;
  GBytes *statement;
} InfProbe;

GBytes *inf_probe_encode (const InfProbe *probe);
gboolean inf_probe_decode (GBytes *bytes, InfProbe *ret_probe);
void inf_probe_clear (InfProbe *probe);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfProbe, inf_probe_clear)
