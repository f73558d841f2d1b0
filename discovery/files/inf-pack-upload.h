#pragma once

#include "common/inf-traffic.h"
#include "discovery/files/inf-store.h"

/* The most uploads of packs, and separately of chunks. */
#define INF_UPLOAD_MAX_THREADS 2048
/* A peer that neither sends nor reads for this long is disconnected, to release the file and the
 * thread. It may reconnect. */
#define INF_UPLOAD_IDLE_TIMEOUT_S 600

/**
 * InfPackUpload:
 *
 * Streams a pack of small objects to one peer. If an object is missing, the pack ends before it.
 */
typedef struct _InfPackUpload InfPackUpload;

InfPackUpload *inf_pack_upload_start (InfStore *store, InfTraffic *traffic, GArray *ids,
                                      gboolean obeys_monthly_limit, int *ret_fd, GError **error);
void inf_pack_upload_unref (InfPackUpload *upload);

gboolean inf_pack_upload_is_finished (InfPackUpload *upload);
gint64 inf_pack_upload_get_active_us (InfPackUpload *upload);
