#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "discovery/link/inf-links.h"

#define INF_CONTACTS_FILE_NAME "contacts"

/* Delivers the recovery key's statements to members that consider this node removed. */
typedef struct _InfRecoveryDelivery InfRecoveryDelivery;

InfRecoveryDelivery *inf_recovery_delivery_new (InfLinks *links, InfGossip *gossip,
                                                InfMembership *membership, const char *state_dir,
                                                GError **error);
void inf_recovery_delivery_stop (InfRecoveryDelivery *delivery);

void inf_recovery_delivery_run (InfRecoveryDelivery *delivery);
void inf_recovery_delivery_mark_current (InfRecoveryDelivery *delivery, const InfPeerId *id);
GBytes *inf_recovery_delivery_take_changes (InfRecoveryDelivery *delivery);
gboolean inf_recovery_delivery_check_password (const InfMembership *membership, GBytes *password);

void inf_recovery_delivery_refresh_contacts (InfRecoveryDelivery *delivery);
gint64 inf_recovery_delivery_get_last_seen_unix_us (InfRecoveryDelivery *delivery,
                                                    const InfPeerId *id);
