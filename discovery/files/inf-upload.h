#pragma once

#include "common/inf-traffic.h"
#include "discovery/files/inf-store.h"

/* The most uploads of whole objects, and separately of chunks. */
#define INF_UPLOAD_MAX_THREADS 2048
/* A peer that neither sends nor reads for this long is disconnected, to release the file and the
 * thread. It may reconnect. */
#define INF_UPLOAD_IDLE_TIMEOUT_S 600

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
