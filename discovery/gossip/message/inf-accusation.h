#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_ACCUSATION_SIZE_BYTES 87

/**
 * InfAccusation:
 * @subject: the hint of the peer that failed the probe
 * @incarnation: the subject's incarnation at the time
 * @accuser: the hint of the node whose probe failed
 * @signature: the accuser's signature over the fields above and the grid ID
 *
 * A signed statement that a peer failed a probe. It corresponds to SWIM's Suspect message.
 */
typedef struct
{
  guint64 subject;
  guint32 incarnation;
  guint64 accuser;
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];
} InfAccusation;

void inf_accusation_make (const InfKeypair *accuser, const InfGrid *grid, guint64 subject,
                          guint32 incarnation, InfAccusation *ret_accusation);
gboolean inf_accusation_verify (const InfAccusation *accusation, const InfGrid *grid,
                                const InfPublicKey *accuser);

GBytes *inf_accusation_encode (const InfAccusation *accusation, gint64 age_us);
gboolean inf_accusation_decode (GBytes *bytes, InfAccusation *ret_accusation, gint64 *ret_age_us);
