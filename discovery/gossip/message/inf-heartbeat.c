#include "discovery/gossip/message/inf-heartbeat.h"

#include "common/inf-little-endian.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"

#include <string.h>

/* The wire format is little-endian, with these sizes in bytes: kind 1, subject 8, incarnation 4,
 * signature 64. */
#define CONTEXT "infinity pulse"
#define CLAIM_SIZE_BYTES (8 + 4)
#define SIGNED_SIZE_BYTES (INF_GRID_ID_SIZE_BYTES + CLAIM_SIZE_BYTES)

G_STATIC_ASSERT (INF_HEARTBEAT_SIZE_BYTES == 1 + CLAIM_SIZE_BYTES + INF_SIGNATURE_SIZE_BYTES);

static void
write_claim (const InfHeartbeat *heartbeat, guint8 *data)
{
  inf_le_write (data, 8, heartbeat->subject);
  inf_le_write (data + 8, 4, heartbeat->incarnation);
}

static void
write_signed_part (const InfHeartbeat *heartbeat, const InfGrid *grid, guint8 *data)
{
  memcpy (data, grid->id.bytes, INF_GRID_ID_SIZE_BYTES);
  write_claim (heartbeat, data + INF_GRID_ID_SIZE_BYTES);
}

/**
 * inf_heartbeat_make:
 *
 * Creates a statement, signed with the key pair @subject, that this node is alive.
 */
void
inf_heartbeat_make (const InfKeypair *subject, const InfGrid *grid, guint32 incarnation,
                    InfHeartbeat *ret_heartbeat)
{
  guint8 data[SIGNED_SIZE_BYTES];

  *ret_heartbeat = (InfHeartbeat){
    .subject = inf_peer_hint (inf_keypair_get_peer_id (subject)),
    .incarnation = incarnation,
  };
  write_signed_part (ret_heartbeat, grid, data);
  inf_keypair_sign (subject, CONTEXT, data, sizeof data, ret_heartbeat->signature);
}

/**
 * inf_heartbeat_verify:
 *
 * Checks that the untrusted @heartbeat was signed by @subject.
 */
gboolean
inf_heartbeat_verify (const InfHeartbeat *heartbeat, const InfGrid *grid,
                      const InfPublicKey *subject)
{
  guint8 data[SIGNED_SIZE_BYTES];

  write_signed_part (heartbeat, grid, data);
  return inf_public_key_verify (subject, CONTEXT, data, sizeof data, heartbeat->signature,
                                sizeof heartbeat->signature);
}

/**
 * inf_heartbeat_encode:
 *
 * Returns: (transfer full): the wire form, %INF_HEARTBEAT_SIZE_BYTES long
 */
GBytes *
inf_heartbeat_encode (const InfHeartbeat *heartbeat)
{
  guint8 *data = g_malloc (INF_HEARTBEAT_SIZE_BYTES);

  data[0] = INF_LIVENESS_HEARTBEAT;
  write_claim (heartbeat, data + 1);
  memcpy (data + 1 + CLAIM_SIZE_BYTES, heartbeat->signature, INF_SIGNATURE_SIZE_BYTES);
  return g_bytes_new_take (data, INF_HEARTBEAT_SIZE_BYTES);
}

/**
 * inf_heartbeat_decode:
 *
 * Parses untrusted @bytes without verifying the signature. @ret_heartbeat is unchanged on failure.
 */
gboolean
inf_heartbeat_decode (GBytes *bytes, InfHeartbeat *ret_heartbeat)
{
  gsize size;
  const guint8 *data = g_bytes_get_data (bytes, &size);
  InfHeartbeat heartbeat;

  if (size != INF_HEARTBEAT_SIZE_BYTES || data[0] != INF_LIVENESS_HEARTBEAT)
    return FALSE;
  heartbeat.subject = inf_le_read (data + 1, 8);
  heartbeat.incarnation = inf_le_read (data + 9, 4);
  memcpy (heartbeat.signature, data + 1 + CLAIM_SIZE_BYTES, INF_SIGNATURE_SIZE_BYTES);
  if (heartbeat.incarnation == 0)
    return FALSE;
  *ret_heartbeat = heartbeat;
  return TRUE;
}
