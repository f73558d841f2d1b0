#pragma once

#include "common/inf-traffic.h"
#include "discovery/files/inf-fetch-progress.h"
#include "discovery/files/inf-store.h"
#include "discovery/link/inf-links.h"

/**
 * InfPackDownload:
 *
 * Downloads small objects as one pack, which a source compresses while it sends. That takes one
 * round trip, and neither node stores the pack. Each source is tried once. Use it only from the
 * main context.
 */
typedef struct _InfPackDownload InfPackDownload;

/* Called when all objects are stored, or the last source has failed. Must free the download. */
typedef void (*InfPackDownloadEnded) (gpointer user_data, const GError *error);

InfPackDownload *inf_pack_download_new (InfLinks *links, InfStore *store, InfTraffic *traffic,
                                        GArray *objects, InfPackDownloadEnded ended,
                                        gpointer user_data);
void inf_pack_download_free (InfPackDownload *self);

void inf_pack_download_add_source (InfPackDownload *self, const InfPeerId *source);
void inf_pack_download_tick (InfPackDownload *self, gint64 now_us);
void inf_pack_download_get_progress (const InfPackDownload *self, InfFetchProgress *ret_progress);
