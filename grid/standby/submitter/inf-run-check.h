#pragma once

#include "grid/standby/inf-job-copy.h"
#include "grid/submit/inf-job-queue.h"

/**
 * InfRunCheck:
 * @snapshot: this node's, with the files in which the run's differ. No other run may start from it
 * @with_claim: (nullable): this node's, with those files only as its claim; %NULL if there are none
 * @pins: keeps those in the store
 * @rebases: (element-type InfRebase)
 * @older: (element-type utf8): the job paths that the user has changed since the run's copy
 *
 * Compares the inputs of a standby's run with those that this node has for the job. That fails
 * unless the job could have had the same with this node online.
 */
typedef struct
{
  InfJobSnapshot *snapshot;
  InfJobSnapshot *with_claim;
  InfStorePins *pins;
  GPtrArray *rebases;
  GPtrArray *older;
} InfRunCheck;

void inf_run_check_async (InfJobQueue *queue, InfJob *job, const InfSharedRun *run,
                          const InfPeerId *standby, const GPtrArray *returned,
                          GCancellable *cancellable, GAsyncReadyCallback callback,
                          gpointer user_data);
const InfRunCheck *inf_run_check_finish (GAsyncResult *result, GError **error);
