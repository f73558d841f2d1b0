#pragma once

#include "grid/inf-job-context.h"
#include "grid/lease/inf-lease-protocol.h"

/* Finds and pings the other nodes of a job. */

gboolean inf_participants_check_known (InfJobContext *context, GPtrArray *participants,
                                       GError **error);
gboolean inf_participants_have_addresses (InfJobContext *context, GPtrArray *participants);
gboolean inf_participant_is_live (InfJobContext *context, const InfParticipant *participant);

void inf_participants_ping_async (InfLinks *links, const InfLeasePrepare *prepare,
                                  GCancellable *cancellable, GAsyncReadyCallback callback,
                                  gpointer user_data);
InfLeaseChecked *inf_participants_ping_finish (GAsyncResult *result);
