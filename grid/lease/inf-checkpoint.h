#pragma once

#include "discovery/files/inf-files.h"
#include "discovery/files/inf-store-pins.h"
#include "discovery/identity/inf-keypair.h"
#include "libinfinity/spec/inf-file-list.h"
#include "libinfinity/spec/inf-job-id.h"
#include "libinfinity/views/inf-cause.h"

/**
 * InfCheckpoint:
 * @lease_id: the lease of the job's first host
 * @host: that host, which signs the message
 * @generation: counts the lease's checkpoints, from 1; in a batch, its ended tasks
 * @run_us: how long the program had run
 * @list: the stored #InfFileList of the checkpoint files that differ from the staged ones
 * @disk_bytes: at least inf_checkpoint_count_bytes() of that list
 *
 * A copy of a running job's checkpoint files.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfPublicKey host;
  guint64 generation;
  guint64 run_us;
  InfObject list;
  guint64 disk_bytes;
} InfCheckpoint;

/**
 * InfCheckpointOffer:
 * @statement: (nullable): the first host's latest signed #InfCheckpoint
 * @notice: (nullable): why it is incomplete or out of date
 *
 * The body of `checkpoint.submit` and `checkpoint.replicate`.
 */
typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  GBytes *statement;
  InfCause *notice;
} InfCheckpointOffer;

/* A checkpoint whose objects are all in the store. */
typedef struct
{
  GBytes *statement;
  InfCheckpoint *checkpoint;
  InfFileList *list;
  InfStorePins *pins;
} InfCheckpointFiles;

#define INF_CHECKPOINT_MAX_SIZE_BYTES 1024

extern const InfRecordType inf_checkpoint_type, inf_checkpoint_offer_type;

InfCheckpoint *inf_checkpoint_verify (GBytes *statement, const InfPeerId *host, GError **error);
guint64 inf_checkpoint_count_bytes (const InfFileList *list);

void inf_checkpoint_fetch_async (InfFiles *files, InfStore *store, const InfPeerId *source,
                                 GBytes *statement, InfCheckpoint *checkpoint, char **patterns,
                                 GCancellable *cancellable, InfFilesProgressFunc progress,
                                 GAsyncReadyCallback callback, gpointer user_data);
InfCheckpointFiles *inf_checkpoint_fetch_finish (GAsyncResult *result, GError **error);
void inf_checkpoint_files_free (InfCheckpointFiles *files);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCheckpoint, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCheckpointFiles, inf_checkpoint_files_free)
