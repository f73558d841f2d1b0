#pragma once

#include "grid/standby/guest/inf-run-recorder.h"
#include "grid/submit/inf-job-queue.h"

#define INF_TYPE_GUEST_QUEUE (inf_guest_queue_get_type ())
G_DECLARE_FINAL_TYPE (InfGuestQueue, inf_guest_queue, INF, GUEST_QUEUE, GObject)

/**
 * InfGuestQueue:
 * @jobs: %NULL once it is stopped
 *
 * Runs a guest's jobs from a takeover until the guest returns. The fields are read-only.
 */
struct _InfGuestQueue
{
  GObject parent;

  InfJobQueue *jobs;
  InfRunRecorder *recorder;

  /*< private >*/
  InfJobContext *context;
  InfKeptRuns *runs;
  InfResultWriter *writer;
  GPtrArray *copies;   /* of InfJobCopy */
  GHashTable *by_id;   /* job id → InfJobCopy */
  GHashTable *awaited; /* the ids of the jobs that have dependents */
  GQueue due;          /* of InfActiveJob: the jobs to release */
  gpointer overlay;    /* of the first of those, or NULL */
  guint retry_timer;
};

InfGuestQueue *inf_guest_queue_new (InfJobContext *context, InfJobStore *job_store,
                                    InfKeptRuns *runs, GPtrArray *copies);
void inf_guest_queue_start (InfGuestQueue *self, const GPtrArray *own_leases);
void inf_guest_queue_stop (InfGuestQueue *self);
