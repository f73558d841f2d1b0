#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"
#include "discovery/table/inf-dht-epoch.h"

#include <glib.h>

/**
 * InfDhtProof:
 *
 * An epoch and who has signed that it was decided on. Grows as more of them do.
 */
typedef struct _InfDhtProof InfDhtProof;

InfDhtProof *inf_dht_proof_new (const InfGridId *grid, const InfDhtEpoch *epoch);
void inf_dht_proof_free (InfDhtProof *proof);
GBytes *inf_dht_proof_encode (const InfDhtProof *proof);
InfDhtProof *inf_dht_proof_decode (GBytes *bytes, const InfGridId *grid, GError **error);

const InfDhtEpoch *inf_dht_proof_get_epoch (const InfDhtProof *proof);
void inf_dht_proof_sign (InfDhtProof *proof, const InfKeypair *keypair);
gboolean inf_dht_proof_merge (InfDhtProof *proof, const InfDhtProof *other);
gboolean inf_dht_proof_is_complete (const InfDhtProof *proof);
gboolean inf_dht_proof_convinces (const InfDhtProof *proof, const InfDhtEpoch *known,
                                  const InfPeerId *founder);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtProof, inf_dht_proof_free)
