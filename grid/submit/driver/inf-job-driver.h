#pragma once

#include "grid/inf-job-context.h"
#include "grid/submit/driver/inf-driver-loop.h"
#include "grid/submit/job/inf-job.h"
#include "grid/submit/result/inf-result-writer.h"

#define INF_TYPE_JOB_DRIVER (inf_job_driver_get_type ())
G_DECLARE_FINAL_TYPE (InfJobDriver, inf_job_driver, INF, JOB_DRIVER, GObject)

typedef enum
{
  INF_JOB_CHANGE_PROPERTIES = 1 << 0,
  INF_JOB_CHANGE_LOG = 1 << 1,
} InfJobChange;

/**
 * InfJobDriver:
 * @is_suspended: whether events are ignored until the node restarts
 *
 * Connects the state machine of a job to the main loop and the job store. The fields are read-only.
 *
 * Signals:
 * `action` (const InfJobAction *action): the job is stored, and the action must be performed
 * `handled` (const InfJobEvent *event): the job has processed an event
 * `changed`: something other than the log changed; at most ten times a second, except for the main
 * changes of state
 * `log-grew`: at most ten times a second
 * `slots-changed`: the job needs, acquired or released slots
 * `is-withheld`: returns whether no run may start, because a standby may have started some
 * `finished`: the job reached its final state; emitted once
 */
struct _InfJobDriver
{
  GObject parent;

  InfJobContext *context;
  InfJobStore *job_store;
  InfResultWriter *result_writer; /* borrowed from the queue */
  InfJob *job;
  gboolean is_suspended;

  /*< private >*/
  InfDriverLoop loop;
  gint64 boot_unix_us; /* boot time, used to detect wall clock changes */
  guint notify_timer;  /* limits the rate of notifications; stops after a quiet interval */
  InfJobChange changes;
  InfJobState announced_state;
};

InfJobDriver *inf_job_driver_new (InfJobContext *context, InfJobStore *job_store,
                                  InfResultWriter *result_writer, InfJob *job);
gboolean inf_job_driver_save (InfJobDriver *self, GError **error);
InfJob *inf_job_driver_sync_clock (InfJobDriver *self);
gint64 inf_job_driver_get_age_us (InfJobDriver *self, const InfStateTimes *times);
gboolean inf_job_driver_knows_hosts (InfJobDriver *self, const GPtrArray *hosts);
gboolean inf_job_driver_is_waiting (InfJobDriver *self);
gboolean inf_job_driver_wants_hosts (InfJobDriver *self);
gboolean inf_job_driver_is_withheld (InfJobDriver *self);

void inf_job_driver_handle (InfJobDriver *self, const InfJobEvent *event);
void inf_job_driver_notify (InfJobDriver *self, InfJobChange kind);
void inf_job_driver_notify_slots (InfJobDriver *self);

void inf_job_driver_begin (InfJobDriver *self, InfJobEventType type);
void inf_job_driver_cancel (InfJobDriver *self, InfCauseCode because);
void inf_job_driver_suspend (InfJobDriver *self);
void inf_job_driver_peers_changed (InfJobDriver *self);
