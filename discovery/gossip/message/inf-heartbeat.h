#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_HEARTBEAT_SIZE_BYTES 77

/**
 * InfHeartbeat:
 * @subject: the hint of the peer that signed the heartbeat
 * @incarnation: its new incarnation, which overrides accusations against lower ones
 * @signature: the subject's signature over the fields above and the grid ID
 *
 * A signed refutation of a suspicion. It corresponds to SWIM's Alive message and is much shorter
 * than a record.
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
