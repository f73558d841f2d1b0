#pragma once

#include <glib.h>

/**
 * InfMachineClaim:
 *
 * That this user's nodes lend this machine, and no other user's: together they would lend the same
 * cores twice. The system's node goes first, so that the administrator's rules hold.
 */
typedef struct _InfMachineClaim InfMachineClaim;

typedef void (*InfMachineClaimFunc) (gpointer user_data);

InfMachineClaim *inf_machine_claim_new (gboolean is_systems, InfMachineClaimFunc asked,
                                        gpointer user_data);
void inf_machine_claim_free (InfMachineClaim *claim);
gboolean inf_machine_claim_hold (InfMachineClaim *claim);
gboolean inf_machine_claim_can_be_asked (const InfMachineClaim *claim);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMachineClaim, inf_machine_claim_free)
