#pragma once

#include "discovery/rpc/inf-rpc.h"
#include "grid/host/lease/inf-lease-followers.h"
#include "grid/host/stage/inf-lease-files.h"

#define INF_TYPE_LEASE_CHECKPOINTS (inf_lease_checkpoints_get_type ())
G_DECLARE_FINAL_TYPE (InfLeaseCheckpoints, inf_lease_checkpoints, INF, LEASE_CHECKPOINTS, GObject)

/**
 * InfLeaseCheckpoints:
 *
 * A lease's part in copying its job's checkpoint files. The first host runs the
 * #InfCheckpointSender, and the others keep a replica while the submitter is away. All functions do
 * nothing for a job without checkpoint files.
 *
 * Signals:
 * `make-space` (const guint8 *lease_id, guint64 size_bytes, GError **error): returns whether the
 * owner's disk limit allows the lease to grow
 */

InfLeaseCheckpoints *inf_lease_checkpoints_new (InfJobContext *context, InfLeaseFiles *files,
                                                InfLeaseFollowers *followers);
void inf_lease_checkpoints_restore (InfLeaseCheckpoints *checkpoints, gboolean is_interrupted);
void inf_lease_checkpoints_start (InfLeaseCheckpoints *checkpoints);
void inf_lease_checkpoints_stop (InfLeaseCheckpoints *checkpoints);
gboolean inf_lease_checkpoints_make_space (gpointer checkpoints, guint64 size_bytes,
                                           GError **error);
guint64 inf_lease_checkpoints_get_disk_bytes (InfLeaseCheckpoints *checkpoints);

void inf_lease_checkpoints_feed (const guint8 *output, gsize size_bytes, gpointer checkpoints);
void inf_lease_checkpoints_serve_request (InfLeaseCheckpoints *checkpoints, InfRpcCall *call);
void inf_lease_checkpoints_serve_confirm (InfLeaseCheckpoints *checkpoints, InfRpcCall *call);
void inf_lease_checkpoints_serve_replicate (InfLeaseCheckpoints *checkpoints, InfRpcCall *call);

void inf_lease_checkpoints_note_sigterm (InfLeaseCheckpoints *checkpoints, GCancellable *grace);
void inf_lease_checkpoints_note_exit (InfLeaseCheckpoints *checkpoints);
void inf_lease_checkpoints_inspect_async (InfLeaseCheckpoints *checkpoints,
                                          GAsyncReadyCallback callback, gpointer user_data);
