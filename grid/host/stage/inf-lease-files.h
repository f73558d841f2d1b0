#pragma once

#include "grid/host/lease/inf-meter-host.h"
#include "grid/host/lease/inf-tenant.h"
#include "grid/host/stage/inf-lease-dir.h"
#include "grid/inf-job-context.h"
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
 * `step-ended`: getting the software, or all of staging, has succeeded or failed
 */

/**
 * InfSoftwareLimits:
 * @can_overlay: whether sandboxes can use overlayfs for software
 * @mounts_inputs: whether the job folder is an overlay on cached inputs
 * @service: (nullable): the argument of @get_space_bytes, which is not called once it is gone
 * @get_space_bytes: returns the disk space that the owner's limit leaves for the whole cache, after
 *   the files and packs of all leases; %G_MAXUINT64 if there is no limit. Called in the main thread
 * @input_bytes: the size of the job's inputs
 * @memory_bytes: the lease's memory, which limits the size of the manifest
 * @may_roll_back: whether the inputs may be needed again
 */
typedef struct
{
  gboolean can_overlay;
  gboolean mounts_inputs;
  GObject *service;
  guint64 (*get_space_bytes) (GObject *service);
  guint64 input_bytes;
  guint64 memory_bytes;
  gboolean may_roll_back;
} InfSoftwareLimits;

typedef enum
{
  INF_LEASE_UNDECIDED, /* the program has not run, or a host has ended it */
  INF_LEASE_OUT_OF_SPACE,
  INF_LEASE_FAILED,
  INF_LEASE_SUCCEEDED,
} InfLeaseOutcome;

InfLeaseFiles *inf_lease_files_new (InfJobContext *context, const InfTenant *tenant,
                                    InfMeterHost *meter);

gboolean inf_lease_files_open (InfLeaseFiles *files, InfLeasePrepare *prepare, GError **error);
void inf_lease_files_restore (InfLeaseFiles *files, const char *path, InfLeasePrepare *prepare);
void inf_lease_files_stage_async (InfLeaseFiles *files, const InfSoftwareLimits *limits,
                                  InfLeaseFiles *leader, GCancellable *cancellable,
                                  GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_lease_files_stage_finish (GAsyncResult *result, GError **error);
void inf_lease_files_roll_back_async (InfLeaseFiles *files, InfFileList *outputs,
                                      GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_lease_files_roll_back_finish (InfLeaseFiles *files, GAsyncResult *result,
                                           GError **error);
void inf_lease_files_note_progress (InfLeaseFiles *files);
void inf_lease_files_cancel (InfLeaseFiles *files);
void inf_lease_files_release_packs (InfLeaseFiles *files);
void inf_lease_files_end_cache (InfLeaseFiles *self, InfLeaseOutcome outcome);
void inf_lease_files_release_software (InfLeaseFiles *files);

const InfTenant *inf_lease_files_get_tenant (InfLeaseFiles *files);
InfLeasePrepare *inf_lease_files_get_prepare (InfLeaseFiles *files);
GBytes *inf_lease_files_get_request (InfLeaseFiles *files);
InfLeaseDir *inf_lease_files_get_dir (InfLeaseFiles *files);
gboolean inf_lease_files_is_staged (InfLeaseFiles *files);
gboolean inf_lease_files_is_leading (InfLeaseFiles *files, const InfTenant *tenant,
                                     const InfLeasePrepare *prepare);
gboolean inf_lease_files_began_after (InfLeaseFiles *files, InfLeaseFiles *other);
char **inf_lease_files_dup_layers (InfLeaseFiles *files);
InfCachedSoftware *inf_lease_files_get_software (InfLeaseFiles *files, InfManifest **ret_manifest);
InfLeaseProgress inf_lease_files_get_progress (InfLeaseFiles *files);
gint64 inf_lease_files_get_staging_us (InfLeaseFiles *files);
guint64 inf_lease_files_get_disk_bytes (InfLeaseFiles *files);
guint64 inf_lease_files_get_cache_copy_bytes (InfLeaseFiles *self);
guint64 inf_lease_files_get_mounted_bytes (InfLeaseFiles *files);
void inf_lease_files_set_disk_bytes (InfLeaseFiles *files, guint64 disk_bytes);
