#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_ACCUSATION_SIZE_BYTES 87

/**
 * InfAccusation:
 * @subject: the short ID (hint) of the peer that failed the probe
 * @incarnation: that peer's incarnation number at the time; the peer refutes the accusation by
 *   announcing a higher number
 * @accuser: the short ID of the node that sent the probe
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
