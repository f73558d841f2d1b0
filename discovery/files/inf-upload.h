#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/files/inf-traffic.h"

/**
 * InfUpload:
 *
 * Objects on their way out of the store, to one who asked for them. A thread reads them.
 */
typedef struct _InfUpload InfUpload;

InfUpload *inf_upload_start (InfStore *store, InfTraffic *traffic, GArray *ids,
                             gboolean ends_with_month, int *ret_fd, GError **error);
void inf_upload_unref (InfUpload *upload);

gboolean inf_upload_is_over (InfUpload *upload);
gint64 inf_upload_get_moved_us (InfUpload *upload);
