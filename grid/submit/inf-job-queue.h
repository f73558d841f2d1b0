#pragma once

#include "grid/submit/inputs/inf-job-snapshot.h"
#include "grid/submit/plan/inf-plan.h"
#include "grid/submit/run/inf-active-job.h"

#include <gio/gio.h>

typedef struct _InfArray InfArray;
typedef struct _InfTaskBrowser InfTaskBrowser;

#define INF_TYPE_JOB_QUEUE (inf_job_queue_get_type ())
G_DECLARE_FINAL_TYPE (InfJobQueue, inf_job_queue, INF, JOB_QUEUE, GObject)

/**
 * InfJobQueue:
 *
 * The jobs submitted from this node. It owns the active ones, which inf_job_submit_async() and
 * inf_job_retry_async() add, and inf_queue_shutdown_async() stops.
 *
 * Signals:
 * `job-changed` (InfJob *job): a job was added, or something other than its log changed
 * `log-grew` (InfJob *job, guint64 size_bytes)
 * `run-ended` (InfRun *run): its job has taken over its cost
 * `job-activated` (InfActiveJob *active): emitted before the job's first event
 * `release-due` (InfActiveJob *active): only in a guest's queue; the handler must release the job
 * `pack-requested` (InfRpcCall *call): a `job.pack` call names no run; returns whether it is
 * handled
 */

InfJobQueue *inf_job_queue_new (InfJobContext *context, InfJobStore *job_store,
                                InfResultWriter *result_writer);
gboolean inf_job_queue_resume (InfJobQueue *jobs);
void inf_job_queue_watch_peers (InfJobQueue *jobs);
void inf_job_queue_add_guest (InfJobQueue *jobs, InfJobQueue *guest);

InfPlan *inf_job_queue_plan (InfJobQueue *jobs, const InfJobSpec *spec,
                             const InfJobFindings *findings);
void inf_job_queue_find_predecessors (InfJobQueue *jobs, const InfJobSpec *spec,
                                      InfJobFindings *findings);
InfJob *inf_job_queue_get (InfJobQueue *jobs, const char *text, GError **error);
InfJobRows *inf_job_queue_select (InfJobQueue *jobs, const char *filter, guint offset, guint limit,
                                  guint *ret_total, GError **error);
InfActiveJob *inf_job_queue_lookup_row (InfJobQueue *jobs, const InfJobRows *rows, guint index);
InfJob *inf_job_queue_read (InfJobQueue *jobs, const InfJobRows *rows, guint index);
guint64 inf_job_queue_get_log_size_bytes (InfJobQueue *jobs, InfJob *job);
InfJobRunner *inf_job_queue_find_runner (InfJobQueue *self, const guint8 *run_id);
InfActiveJob *inf_job_queue_find_active (InfJobQueue *jobs, const InfJob *job, GError **error);
gboolean inf_job_queue_remove (InfJobQueue *jobs, const GPtrArray *removed, GError **error);
gboolean inf_job_queue_is_finishing (InfJobQueue *jobs, const InfJob *job);
guint inf_job_queue_count_active (InfJobQueue *jobs);
gboolean inf_job_queue_is_idle (InfJobQueue *jobs, gboolean counts_detached);
void inf_job_queue_cancel_async (InfJobQueue *jobs, InfJob *job, InfCauseCode because,
                                 GAsyncReadyCallback callback, gpointer user_data);
InfTaskBrowser *inf_job_queue_get_task_browser (InfJobQueue *jobs);

/* For submissions, retries, releases, the task browser and the shutdown. */
InfJobContext *inf_job_queue_get_context (InfJobQueue *jobs);
InfJobStore *inf_job_queue_get_store (InfJobQueue *jobs);
InfResultWriter *inf_job_queue_get_result_writer (InfJobQueue *jobs);
guint64 inf_job_queue_quote (InfJobQueue *self, const InfJobSpec *spec,
                             const InfJobFindings *findings, const InfJob *job);
void inf_job_queue_activate (InfJobQueue *self, InfJob *job, InfJobStdin *in, InfJobEventType type);
gboolean inf_job_queue_adopt (InfJobQueue *jobs, InfActiveJob *active, InfRun *run,
                              InfJobSnapshot *inputs, GError **error);
InfActiveJob *inf_job_queue_lookup (InfJobQueue *jobs, const InfJob *job);
InfArray *inf_job_queue_lookup_array (InfJobQueue *jobs, const InfJob *job);
GPtrArray *inf_job_queue_list_active (InfJobQueue *self);
bool inf_job_queue_has_starting_array (InfJobQueue *jobs);
void inf_job_queue_close (InfJobQueue *jobs);
gboolean inf_job_queue_check_open (InfJobQueue *jobs, GError **error);
void inf_job_queue_wait_async (InfJobQueue *jobs, const InfJob *job, GAsyncReadyCallback callback,
                               gpointer user_data);
