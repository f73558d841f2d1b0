#pragma once

#include "common/inf-traffic.h"
#include "discovery/files/inf-store.h"

/**
 * InfDownload:
 *
 * Downloads objects (files identified by their hash) from one peer into the local store. A thread
 * hashes and writes the data as it arrives.
 */
typedef struct _InfDownload InfDownload;

/* Called in the main context when the download ends. All complete objects are in the store. */
typedef void (*InfDownloadEnded) (InfDownload *download, gpointer user_data);

InfDownload *inf_download_start (InfStore *store, InfTraffic *traffic, GArray *objects,
                                 InfDownloadEnded ended, gpointer user_data, int *ret_fd,
                                 GError **error);
void inf_download_stop (InfDownload *download);
void inf_download_unref (InfDownload *download);

guint64 inf_download_get_position (InfDownload *download);
const GError *inf_download_get_error (InfDownload *download, guint index);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDownload, inf_download_unref)
