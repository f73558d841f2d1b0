#pragma once

#include "discovery/gossip/message/inf-address.h"
#include "discovery/gossip/message/inf-coordinate.h"
#include "discovery/gossip/message/inf-peer-info.h"
#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_PEER_RECORD_MAX_SIZE_BYTES 720
#define INF_PEER_RECORD_MAX_ADDRESSES 6
#define INF_PEER_RECORD_MAX_TARGETS (INF_PEER_RECORD_MAX_ADDRESSES + 1)
#define INF_PEER_RECORD_MAX_NEIGHBORS 8
#define INF_PEER_RECORD_MAX_LIFETIME_S (7 * 24 * 3600)
#define INF_PEER_RECORD_DEFAULT_LIFETIME_S (24 * 3600)

/**
 * InfPeerRecordDraft:
 * @incarnation: the major version of the record; starts at 1 and increases when the node restarts
 *   or denies a report that it has failed
 * @sequence: the minor version, which increases with every change within an incarnation
 * @session: a number that changes when the process restarts, but not when it resumes from suspend
 * @lifetime_s: how long the record is valid, at most %INF_PEER_RECORD_MAX_LIFETIME_S; 0 selects
 *   %INF_PEER_RECORD_DEFAULT_LIFETIME_S
 * @away_until_unix_us: when the node expects to return, or 0 if it is not away
 * @addresses: (array length=n_addresses): the node's own addresses, best first; truncated to
 *   %INF_PEER_RECORD_MAX_ADDRESSES
 * @observed_address: (nullable): the address that peers see, if it is not in @addresses
 * @coordinate: (nullable): the node's Vivaldi network coordinate
 * @public_address: (nullable): as in #InfPeerInfo
 * @neighbors: (element-type InfNeighbor) (nullable): latency and loss measurements to other nodes,
 *   nearest first; truncated to %INF_PEER_RECORD_MAX_NEIGHBORS
 * @capacity: supplies the remaining fields, such as cores, slots and price
 *
 * The contents of a record, a node's description of itself, before it is signed.
 */
typedef struct
{
  guint32 incarnation;
  guint32 sequence;
  guint64 session;
  gint64 signed_unix_us;
  guint32 lifetime_s;
  gboolean has_left;
  gint64 away_until_unix_us;
  guint16 port;
  const InfAddress *addresses;
  guint n_addresses;
  const InfAddress *observed_address;
  const InfCoordinate *coordinate;
  InfSupernode supernode;
  gboolean is_relay;
  const char *public_address;
  GArray *neighbors;
  const InfPeerInfo *capacity;
} InfPeerRecordDraft;

/**
 * InfPeerRecordNeighbor:
 * @rtt_us: the round-trip time to the neighbor
 * @loss_permille: unanswered pings per thousand, or %INF_LOSS_UNKNOWN
 *
 * Measurements of the path from the node that signed the record to one other node (a neighbor).
 */
typedef struct
{
  guint64 hint;
  guint rtt_us;
  guint16 loss_permille;
} InfPeerRecordNeighbor;

/**
 * InfPeerRecord:
 *
 * A node's signed description of itself. The node is called the record's subject. Records are
 * immutable and reference counted, and retain the signed bytes for forwarding.
 */
typedef struct _InfPeerRecord InfPeerRecord;

InfPeerRecord *inf_peer_record_new (const InfKeypair *keypair, const InfGrid *grid,
                                    const InfPeerRecordDraft *draft);
InfPeerRecord *inf_peer_record_from_bytes (GBytes *bytes, const InfGrid *grid, GError **error);
InfPeerRecord *inf_peer_record_ref (InfPeerRecord *record);
void inf_peer_record_unref (InfPeerRecord *record);
gboolean inf_peer_record_is_unshared (const InfPeerRecord *record);

GBytes *inf_peer_record_get_bytes (const InfPeerRecord *record);
const InfPeerId *inf_peer_record_get_peer_id (const InfPeerRecord *record);
guint32 inf_peer_record_get_incarnation (const InfPeerRecord *record);
guint32 inf_peer_record_get_sequence (const InfPeerRecord *record);
guint64 inf_peer_record_get_session (const InfPeerRecord *record);
gint64 inf_peer_record_get_expires_unix_us (const InfPeerRecord *record);
gint64 inf_peer_record_get_away_until_unix_us (const InfPeerRecord *record);
gboolean inf_peer_record_is_relay (const InfPeerRecord *record);
gboolean inf_peer_record_has_left (const InfPeerRecord *record);
gboolean inf_peer_record_has_expired (const InfPeerRecord *record, gint64 now_unix_us);
gboolean inf_peer_record_get_observed_address (const InfPeerRecord *record,
                                               InfAddress *ret_address);
guint inf_peer_record_get_addresses (const InfPeerRecord *record,
                                     InfAddress ret_addresses[INF_PEER_RECORD_MAX_ADDRESSES]);
gboolean inf_peer_record_has_address (const InfPeerRecord *record, const InfAddress *address);
guint inf_peer_record_get_targets (const InfPeerRecord *record,
                                   InfAddress ret_addresses[INF_PEER_RECORD_MAX_TARGETS]);
guint
inf_peer_record_get_neighbors (const InfPeerRecord *record,
                               InfPeerRecordNeighbor ret_neighbors[INF_PEER_RECORD_MAX_NEIGHBORS]);
const InfPeerInfo *inf_peer_record_get_info (InfPeerRecord *record);
void inf_peer_record_fill_info (const InfPeerRecord *record, InfPeerInfo *info);

gboolean inf_peer_record_verify (const InfPeerRecord *record);
gboolean inf_peer_record_is_newer (const InfPeerRecord *record, const InfPeerRecord *than);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPeerRecord, inf_peer_record_unref)
