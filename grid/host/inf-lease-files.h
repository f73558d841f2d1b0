#pragma once

#include "grid/host/inf-input-cache.h"
#include "grid/host/inf-lease-dir.h"
#include "grid/host/inf-software-download.h"
#include "grid/host/pay/inf-meter-host.h"
#include "grid/lease/inf-lease-control.h"

#define INF_TYPE_LEASE_FILES (inf_lease_files_get_type ())
G_DECLARE_FINAL_TYPE (InfLeaseFiles, inf_lease_files, INF, LEASE_FILES, GObject)

/**
 * InfLeaseFiles:
 *
 * A lease's job description, directory and software. It downloads the software, the program and the
 * input files, and removes the directory when it is finalized, unless that is kept.
 *
 * Signals:
 * `inputs-fetched` (#InfFetchedInputs): emitted before the inputs move from the store to the job
 * directory
 */

InfLeaseFiles *inf_lease_files_new (InfJobContext *context, InfEndpoint *submitter,
                                    InfMeterHost *meter);

gboolean inf_lease_files_open (InfLeaseFiles *files, InfLeasePrepare *prepare, GError **error);
void inf_lease_files_restore (InfLeaseFiles *files, const char *path, InfLeasePrepare *prepare);
void inf_lease_files_stage_async (InfLeaseFiles *files, const InfSoftwareLimits *limits,
                                  InfSoftwareDownload *leader, GCancellable *cancellable,
                                  GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_lease_files_stage_finish (GAsyncResult *result, GError **error);
void inf_lease_files_note_progress (InfLeaseFiles *files);
void inf_lease_files_cancel (InfLeaseFiles *files);
void inf_lease_files_release_packs (InfLeaseFiles *files);
void inf_lease_files_release_software (InfLeaseFiles *files);

InfLeasePrepare *inf_lease_files_get_prepare (InfLeaseFiles *files);
GBytes *inf_lease_files_get_request (InfLeaseFiles *files);
InfLeaseDir *inf_lease_files_get_dir (InfLeaseFiles *files);
gboolean inf_lease_files_is_staged (InfLeaseFiles *files);
InfSoftwareDownload *inf_lease_files_get_download (InfLeaseFiles *files);
InfCachedSoftware *inf_lease_files_get_software (InfLeaseFiles *files, InfManifest **ret_manifest);
InfLeaseProgress inf_lease_files_get_progress (InfLeaseFiles *files);
gint64 inf_lease_files_get_staging_us (InfLeaseFiles *files);
guint64 inf_lease_files_get_disk_bytes (InfLeaseFiles *files);
void inf_lease_files_set_disk_bytes (InfLeaseFiles *files, guint64 disk_bytes);
