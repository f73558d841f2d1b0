#pragma once

#include "grid/submit/driver/inf-job-driver.h"

#define INF_TYPE_RUN_DRIVER (inf_run_driver_get_type ())
G_DECLARE_FINAL_TYPE (InfRunDriver, inf_run_driver, INF, RUN_DRIVER, GObject)

/**
 * InfRunDriver:
 * @context: borrowed from @job_driver, like the next three
 * @cancellable: for new calls to the hosts; cancelled when the run no longer needs their replies
 * @is_suspended: whether events are ignored until the node restarts
 *
 * Connects the state machine of a run to the main loop and the job store. It still handles late
 * replies after the run has ended. The fields are read-only.
 *
 * Signals:
 * `action` (const InfJobAction *action): the run is stored, and the action must be performed
 * `handled` (const InfJobEvent *event): the run has processed an event
 * `changed`: what users see of the run may have changed
 */
struct _InfRunDriver
{
  GObject parent;

  InfJobDriver *job_driver;
  InfJobContext *context;
  InfJobStore *job_store;
  InfResultWriter *result_writer;
  InfJob *job;
  InfRun *run;
  GCancellable *cancellable;
  gboolean is_suspended;

  /*< private >*/
  InfDriverLoop loop;
};

InfRunDriver *inf_run_driver_new (InfJobDriver *job_driver, InfRun *run);
gboolean inf_run_driver_save (InfRunDriver *self, GError **error);
gint64 inf_run_driver_get_time_in_state_us (InfRunDriver *self);
gboolean inf_run_driver_is_at (InfRunDriver *self, InfJobState state);
gboolean inf_run_driver_is_resuming (InfRunDriver *self);
gboolean inf_run_driver_tolerates_outage (InfRunDriver *self);

void inf_run_driver_handle (InfRunDriver *self, const InfJobEvent *event);
void inf_run_driver_reply (InfRunDriver *self, InfJobEventType type, const InfPeerId *host,
                           const GError *error);
void inf_run_driver_reply_later (InfRunDriver *self, InfJobEventType type, const InfPeerId *host,
                                 GError *error);
void inf_run_driver_watch_disk (InfRunDriver *self);
void inf_run_driver_notify (InfRunDriver *self);

void inf_run_driver_begin (InfRunDriver *self, InfJobEventType type);
void inf_run_driver_cancel (InfRunDriver *self, InfCauseCode because);
void inf_run_driver_suspend (InfRunDriver *self);
void inf_run_driver_peers_changed (InfRunDriver *self);
