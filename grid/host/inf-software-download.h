#pragma once

#include "grid/inf-job-context.h"
#include "grid/lease/inf-lease-prepare.h"

#define INF_TYPE_SOFTWARE_DOWNLOAD (inf_software_download_get_type ())
G_DECLARE_FINAL_TYPE (InfSoftwareDownload, inf_software_download, INF, SOFTWARE_DOWNLOAD, GObject)

/**
 * InfSoftwareDownload:
 *
 * Makes space for one lease in the host's software cache, and gets the lease's software environment
 * into it. After that it holds some of the packs for the job's other hosts until it is finalized.
 *
 * Signals:
 * `ended`: the download has succeeded or failed
 */

/**
 * InfSoftwareLimits:
 * @can_overlay: whether sandboxes can use overlayfs
 * @service: (nullable): the argument of @get_space_bytes, which is not called once it is gone
 * @get_space_bytes: returns the disk space that the owner's limit leaves for the whole cache, after
 *   the files and packs of all leases; %G_MAXUINT64 if there is no limit. Called in the main thread
 * @input_bytes: the size of the job's inputs, which are downloaded next
 * @memory_bytes: the lease's memory, which limits the size of the manifest
 */
typedef struct
{
  gboolean can_overlay;
  GObject *service;
  guint64 (*get_space_bytes) (GObject *service);
  guint64 input_bytes;
  guint64 memory_bytes;
} InfSoftwareLimits;

InfSoftwareDownload *inf_software_download_new (InfJobContext *context, InfEndpoint *submitter,
                                                const InfLeasePrepare *prepare,
                                                const InfSoftwareLimits *limits);

void inf_software_download_run_async (InfSoftwareDownload *download, InfSoftwareDownload *leader,
                                      GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_software_download_run_finish (InfSoftwareDownload *download, GAsyncResult *result,
                                           InfManifest **ret_manifest,
                                           InfCachedSoftware **ret_software, GError **error);
void inf_software_download_cancel (InfSoftwareDownload *download);

gboolean inf_software_download_is_running (InfSoftwareDownload *download);
gboolean inf_software_download_is_leading (InfSoftwareDownload *download,
                                           const InfPeerId *submitter, const InfObject *manifest);
guint64 inf_software_download_get_progress (InfSoftwareDownload *download,
                                            InfFetchProgress *ret_progress);
guint64 inf_software_download_get_space (InfSoftwareDownload *download);
guint64 inf_software_download_get_disk_bytes (InfSoftwareDownload *download);
