#include "discovery/gossip/message/inf-accusation.h"

#include "common/inf-little-endian.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"

#include <string.h>

/* An accusation is a signed report that a peer failed a probe. The wire format is little-endian,
 * with these sizes in bytes: kind 1, subject 8, incarnation 4, accuser 8, signature 64, age in
 * milliseconds 2.
 *
 * Sending the report's age instead of a timestamp avoids comparing clocks. The age is not
 * signed, but forging it gains little, because reports from several nodes are needed to declare
 * a peer dead. */
#define CONTEXT "infinity accusation"
#define CLAIM_SIZE_BYTES (8 + 4 + 8)
#define SIGNED_SIZE_BYTES (INF_GRID_ID_SIZE_BYTES + CLAIM_SIZE_BYTES)
#define AGE_OFFSET (1 + CLAIM_SIZE_BYTES + INF_SIGNATURE_SIZE_BYTES)

G_STATIC_ASSERT (INF_ACCUSATION_SIZE_BYTES == AGE_OFFSET + 2);

static void
write_claim (const InfAccusation *accusation, guint8 *data)
{
  inf_le_write (data, 8, accusation->subject);
  inf_le_write (data + 8, 4, accusation->incarnation);
  inf_le_write (data + 12, 8, accusation->accuser);
}

static void
write_signed_part (const InfAccusation *accusation, const InfGrid *grid, guint8 *data)
{
  memcpy (data, grid->id.bytes, INF_GRID_ID_SIZE_BYTES);
  write_claim (accusation, data + INF_GRID_ID_SIZE_BYTES);
}

/**
 * inf_accusation_make:
 * @subject: the short ID (hint) of the peer that failed the probe
 * @incarnation: the highest incarnation number that the peer is known to have announced
 *
 * Creates a signed report (an accusation) that a peer failed a probe.
 */
void
inf_accusation_make (const InfKeypair *accuser, const InfGrid *grid, guint64 subject,
                     guint32 incarnation, InfAccusation *ret_accusation)
{
  guint8 data[SIGNED_SIZE_BYTES];

  *ret_accusation = (InfAccusation){
    .subject = subject,
    .incarnation = incarnation,
    .accuser = inf_peer_hint (inf_keypair_get_peer_id (accuser)),
  };
  write_signed_part (ret_accusation, grid, data);
  inf_keypair_sign (accuser, CONTEXT, data, sizeof data, ret_accusation->signature);
}

/**
 * inf_accusation_verify:
 *
 * Checks that the untrusted @accusation was signed by @accuser.
 */
gboolean
inf_accusation_verify (const InfAccusation *accusation, const InfGrid *grid,
                       const InfPublicKey *accuser)
{
  guint8 data[SIGNED_SIZE_BYTES];

  write_signed_part (accusation, grid, data);
  return inf_public_key_verify (accuser, CONTEXT, data, sizeof data, accusation->signature,
                                sizeof accusation->signature);
}

/**
 * inf_accusation_encode:
 * @age_us: the time since the probe failed and @accusation was signed, capped at about 65 seconds
 *
 * Returns: (transfer full): the wire form, %INF_ACCUSATION_SIZE_BYTES long
 */
GBytes *
inf_accusation_encode (const InfAccusation *accusation, gint64 age_us)
{
  guint8 *data = g_malloc (INF_ACCUSATION_SIZE_BYTES);

  data[0] = INF_LIVENESS_ACCUSATION;
  write_claim (accusation, data + 1);
  memcpy (data + 1 + CLAIM_SIZE_BYTES, accusation->signature, INF_SIGNATURE_SIZE_BYTES);
  inf_le_write (data + AGE_OFFSET, 2, CLAMP (age_us / 1000, 0, G_MAXUINT16));
  return g_bytes_new_take (data, INF_ACCUSATION_SIZE_BYTES);
}

/**
 * inf_accusation_decode:
 *
 * Parses untrusted @bytes without verifying the signature. The outputs are unchanged on failure.
 */
gboolean
inf_accusation_decode (GBytes *bytes, InfAccusation *ret_accusation, gint64 *ret_age_us)
{
  gsize size;
  const guint8 *data = g_bytes_get_data (bytes, &size);
  InfAccusation accusation;

  if (size != INF_ACCUSATION_SIZE_BYTES || data[0] != INF_LIVENESS_ACCUSATION)
    return FALSE;
  accusation.subject = inf_le_read (data + 1, 8);
  accusation.incarnation = inf_le_read (data + 9, 4);
  accusation.accuser = inf_le_read (data + 13, 8);
  memcpy (accusation.signature, data + 1 + CLAIM_SIZE_BYTES, INF_SIGNATURE_SIZE_BYTES);
  if (accusation.incarnation == 0 || accusation.subject == accusation.accuser)
    return FALSE;
  *ret_accusation = accusation;
  *ret_age_us = (gint64)inf_le_read (data + AGE_OFFSET, 2) * 1000;
  return TRUE;
}
