#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_HEARTBEAT_SIZE_BYTES 77

/**
 * InfHeartbeat:
 * @subject: the short ID (hint) of the peer that signed the heartbeat
 * @incarnation: the peer's new incarnation number, which overrides failure reports that name a
 *   lower number
 * @signature: the peer's signature over the fields above and the grid ID
 *
 * A peer's signed statement that it is alive, sent when other nodes suspect that it has failed. It
 * corresponds to SWIM's Alive message and is much shorter than an #InfPeerRecord.
 */
typedef struct
{
  guint64 subject;
  guint32 incarnation;
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];
} InfHeartbeat;

void inf_heartbeat_make (const InfKeypair *subject, const InfGrid *grid, guint32 incarnation,
                         InfHeartbeat *ret_heartbeat);
gboolean inf_heartbeat_verify (const InfHeartbeat *heartbeat, const InfGrid *grid,
                               const InfPublicKey *subject);

GBytes *inf_heartbeat_encode (const InfHeartbeat *heartbeat);
gboolean inf_heartbeat_decode (GBytes *bytes, InfHeartbeat *ret_heartbeat);
