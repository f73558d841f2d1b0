#pragma once

#include "grid/submit/lease/inf-lease-clients.h"

#define INF_TYPE_JOB_CHECKPOINTS (inf_job_checkpoints_get_type ())
G_DECLARE_FINAL_TYPE (InfJobCheckpoints, inf_job_checkpoints, INF, JOB_CHECKPOINTS, GObject)

/* Downloads the copies of a job's checkpoint files, and keeps the latest of each attempt.
 *
 * Signals:
 * `refuses` (const InfRun *run, const InfCheckpoint *checkpoint): returns whether there is no space
 *   for that download */

InfJobCheckpoints *inf_job_checkpoints_new (InfRunDriver *driver);
void inf_job_checkpoints_serve_offer (InfJobCheckpoints *self, InfRpcCall *call);
void inf_job_checkpoints_collect_async (InfJobCheckpoints *self, InfLeaseClient *client,
                                        GAsyncReadyCallback callback, gpointer user_data);
void inf_job_checkpoints_collect_kept_async (InfJobCheckpoints *self, GAsyncReadyCallback callback,
                                             gpointer user_data);
gboolean inf_job_checkpoints_collect_finish (GAsyncResult *result, GError **error);
