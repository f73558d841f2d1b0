#pragma once

#include <glib.h>

/**
 * InfMachineClaim:
 *
 * Ensures that only one user's nodes host jobs on this machine, so that its cores are not offered
 * twice. The system node, which runs as a system service, has priority, so that the administrator's
 * rules apply.
 */
typedef struct _InfMachineClaim InfMachineClaim;

typedef void (*InfMachineClaimFunc) (gpointer user_data);

InfMachineClaim *inf_machine_claim_new (gboolean is_system_node, InfMachineClaimFunc contested,
                                        gpointer user_data);
void inf_machine_claim_free (InfMachineClaim *claim);
gboolean inf_machine_claim_hold (InfMachineClaim *claim);
gboolean inf_machine_claim_is_listening (const InfMachineClaim *claim);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMachineClaim, inf_machine_claim_free)
