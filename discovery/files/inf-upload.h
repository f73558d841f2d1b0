#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/files/inf-traffic.h"

/**
 * InfUpload:
 *
 * Sends objects from the store to one peer. A thread reads them.
 */
typedef struct _InfUpload InfUpload;

InfUpload *inf_upload_start (InfStore *store, InfTraffic *traffic, GArray *ids,
                             gboolean obeys_monthly_limit, int *ret_fd, GError **error);
void inf_upload_unref (InfUpload *upload);

gboolean inf_upload_is_finished (InfUpload *upload);
gint64 inf_upload_get_active_us (InfUpload *upload);
