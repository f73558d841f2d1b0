#pragma once

#include "daemon/node/inf-connector.h"

/**
 * InfSharing:
 *
 * Applies the owner's sharing rules to new leases, running leases and the capacity announced to
 * peers.
 */
typedef struct _InfSharing InfSharing;

InfSharing *inf_sharing_new (InfConnector *connector, const InfAccount *account,
                             const InfSessionParts *parts, InfCapacityChanged changed,
                             gpointer user_data);
void inf_sharing_free (InfSharing *sharing);

void inf_sharing_apply_settings (InfSharing *sharing);
gboolean inf_sharing_is_refused (InfSharing *sharing);
GVariant *inf_sharing_describe (InfSharing *sharing);
GVariant *inf_sharing_describe_sensors (InfSharing *sharing);
