#pragma once

#include "libinfinity/client/inf-client.h"

/* Before a node goes offline, it stops its jobs and hands over its DHT keys. These functions wait
 * long enough for that, and show progress after a second. */

gboolean inf_handover_call (gpointer proxy, const char *method, GVariant *arguments,
                            GError **error);
gboolean inf_handover_wait_for_exit (InfClient *client, GError **error);
