#pragma once

#include "grid/host/lease/inf-lease-followers.h"
#include "grid/host/stage/inf-lease-files.h"

#define INF_TYPE_CHECKPOINT_SENDER (inf_checkpoint_sender_get_type ())
G_DECLARE_FINAL_TYPE (InfCheckpointSender, inf_checkpoint_sender, INF, CHECKPOINT_SENDER, GObject)

/**
 * InfCheckpointSender:
 *
 * Runs on a job's first host. It copies the checkpoint files while the program runs, and offers
 * each generation to the node that has followed last, or else to another of the job's hosts.
 */

/* Returns whether the lease may use @size_bytes more. It is not called after the sender stops. */
typedef gboolean (*InfCheckpointSpaceFunc) (gpointer user_data, guint64 size_bytes, GError **error);

InfCheckpointSender *inf_checkpoint_sender_start (InfJobContext *context, InfLeaseFiles *files,
                                                  InfLeaseFollowers *followers,
                                                  InfCheckpointSpaceFunc make_space,
                                                  gpointer user_data);
void inf_checkpoint_sender_request (InfCheckpointSender *sender);
void inf_checkpoint_sender_stop (InfCheckpointSender *sender);
guint64 inf_checkpoint_sender_get_disk_bytes (InfCheckpointSender *sender);
