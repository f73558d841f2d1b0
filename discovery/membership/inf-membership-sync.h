#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "discovery/link/inf-links.h"
#include "discovery/membership/inf-recovery-delivery.h"

/* Replicates the grid's membership statements, saves them, and disconnects removed nodes. */
typedef struct _InfMembershipSync InfMembershipSync;

InfMembershipSync *inf_membership_sync_new (InfLinks *links, InfGossip *gossip,
                                            InfMembership *membership, const char *state_dir,
                                            GError **error);
void inf_membership_sync_stop (InfMembershipSync *sync);

void inf_membership_sync_add_certificate (InfMembershipSync *sync, InfCertificate *certificate);
gboolean inf_membership_sync_publish (InfMembershipSync *sync, GError **error);
gboolean inf_membership_sync_catch_up (InfMembershipSync *sync, gint64 since_us);
gboolean inf_membership_sync_is_pulling (InfMembershipSync *sync);
InfRecoveryDelivery *inf_membership_sync_get_delivery (InfMembershipSync *sync);
