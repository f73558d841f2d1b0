#pragma once

#include "grid/submit/plan/inf-plan.h"
#include "grid/submit/run/inf-active-job.h"
#include "grid/submit/task/inf-task-query.h"

#include <gio/gio.h>

#define INF_TYPE_JOB_QUEUE (inf_job_queue_get_type ())
G_DECLARE_FINAL_TYPE (InfJobQueue, inf_job_queue, INF, JOB_QUEUE, GObject)

/**
 * InfJobQueue:
 *
 * The jobs submitted from this node.
 *
 * Signals:
 * `job-changed` (InfJob *job): a job was added, or something other than its log changed
 * `log-grew` (InfJob *job, guint64 size_bytes)
 * `run-ended` (InfRun *run): its job has taken over its cost
 */

InfJobQueue *inf_job_queue_new (InfJobContext *context, InfJobStore *job_store,
                                InfResultWriter *result_writer);
gboolean inf_job_queue_resume (InfJobQueue *jobs);
void inf_job_queue_watch_peers (InfJobQueue *jobs);

InfPlan *inf_job_queue_plan (InfJobQueue *jobs, const InfJobSpec *spec,
                             const InfJobFindings *findings);
void inf_job_queue_find_predecessors (InfJobQueue *jobs, const InfJobSpec *spec,
                                      InfJobFindings *findings);
void inf_job_queue_submit_async (InfJobQueue *jobs, InfJobSpec *spec, InfJobFindings *findings,
                                 InfJobStdin *in, InfCopy *copy, GAsyncReadyCallback callback,
                                 gpointer user_data);
InfJob *inf_job_queue_submit_finish (GAsyncResult *result, GError **error);
InfJob *inf_job_queue_get (InfJobQueue *jobs, const char *text, GError **error);
InfJobRows *inf_job_queue_select (InfJobQueue *jobs, const char *filter, guint offset, guint limit,
                                  guint *ret_total, GError **error);
InfJob *inf_job_queue_read (InfJobQueue *jobs, const InfJobRows *rows, guint index);
guint64 inf_job_queue_get_log_size_bytes (InfJobQueue *jobs, InfJob *job);
InfJobRunner *inf_job_queue_find_runner (InfJobQueue *self, const guint8 *run_id);
InfActiveJob *inf_job_queue_find_active (InfJobQueue *jobs, const InfJob *job, GError **error);
gboolean inf_job_queue_remove (InfJobQueue *jobs, InfJob *job, GError **error);
gboolean inf_job_queue_is_finishing (InfJobQueue *jobs, const InfJob *job);
guint inf_job_queue_count_active (InfJobQueue *jobs);
gboolean inf_job_queue_is_idle (InfJobQueue *jobs, gboolean counts_detached);

gboolean inf_job_queue_query_tasks (InfJobQueue *jobs, InfJob *job, InfTaskQuery *query,
                                    GError **error);
GBytes *inf_job_queue_read_task_log (InfJobQueue *jobs, InfJob *job, guint index, guint64 offset,
                                     GError **error);
gboolean inf_job_queue_cancel_tasks (InfJobQueue *jobs, InfJob *job, const char *indices,
                                     GError **error);

void inf_job_queue_retry_async (InfJobQueue *jobs, InfJob *job, const InfJobLimits *limits,
                                InfCopy *copy, GAsyncReadyCallback callback, gpointer user_data);
void inf_job_queue_cancel_async (InfJobQueue *jobs, InfJob *job, const char *reason,
                                 GAsyncReadyCallback callback, gpointer user_data);
void inf_job_queue_stop_async (InfJobQueue *jobs, const char *reason, GAsyncReadyCallback callback,
                               gpointer user_data);
