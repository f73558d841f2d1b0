#pragma once

#include "common/inf-error.h"
#include "grid/job/inf-job-event.h"
#include "grid/job/inf-job-host.h"
#include "grid/job/inf-job-spec.h"

#include <glib.h>

/* The stored form of a job: id, name, state, attempt, round, refusals, submission time, end
 * time; steps (began, ended); hosts; past hosts; excluded peers; (outcome, code, reason, problem
 * code, problem, stopping, metered, failed exit); (progress, text, summary, answer, label);
 * (worst-case cost, exit status, log path); (software retries, missing, added). */
#define INF_JOB_TYPE                                                                               \
  "(aysyuuuxxa(xx)a" INF_JOB_HOST_TYPE "a" INF_JOB_HOST_TYPE "aay(yususbbb)(dssss)(tis)(uasas))"

/**
 * InfJobState:
 *
 * The state of a job; see the diagram in inf-job.c. The non-final states are also called steps.
 */
typedef enum
{
  INF_JOB_QUEUED,
  INF_JOB_PLANNING,
  INF_JOB_LEASING,
  INF_JOB_STAGING,
  INF_JOB_CHECKING,
  INF_JOB_LAUNCHING,
  INF_JOB_RUNNING,
  INF_JOB_COLLECTING,
  INF_JOB_SETTLING,
  INF_JOB_SAVING,
  INF_JOB_DONE,
  INF_JOB_FAILED,
  INF_JOB_CANCELLED,
} InfJobState;

/* Retries that add missing software. They are independent of the retries in the spec. */
#define INF_JOB_MAX_SOFTWARE_RETRIES 3
#define INF_JOB_MAX_SOFTWARE_RUN_US G_TIME_SPAN_MINUTE /* of an attempt that is retried */

#define INF_JOB_N_STEPS (INF_JOB_SAVING + 1)
#define INF_JOB_N_STATES (INF_JOB_CANCELLED + 1)

/**
 * InfJobStep:
 * @began_unix_us: when the step was last entered, or 0 if never
 * @ended_unix_us: when it was last left, or 0 if it has not been left yet
 */
typedef struct
{
  gint64 began_unix_us;
  gint64 ended_unix_us;
} InfJobStep;

typedef struct _InfJob InfJob;

InfJob *inf_job_new (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name, InfJobSpec *spec,
                     gint64 unix_us);
InfJob *inf_job_ref (InfJob *job);
void inf_job_unref (InfJob *job);

GPtrArray *inf_job_handle (InfJob *job, gint64 now_us, gint64 unix_us, const InfJobEvent *event);
gint64 inf_job_get_deadline_us (const InfJob *job);
gint64 inf_job_grace_us (gint64 limit_us);

const guint8 *inf_job_get_id (const InfJob *job);
const char *inf_job_get_id_text (const InfJob *job);
char *inf_job_dup_short_id (const InfJob *job);
const char *inf_job_get_name (const InfJob *job);
InfJobSpec *inf_job_get_spec (const InfJob *job);
InfJobState inf_job_get_state (const InfJob *job);
gboolean inf_job_is_finished (const InfJob *job);
InfJobState inf_job_get_end_state (const InfJob *job);
void inf_job_shift_times (InfJob *job, gint64 step_us);
gint64 inf_job_get_submitted_unix_us (const InfJob *job);
gint64 inf_job_get_ended_unix_us (const InfJob *job);
guint inf_job_get_attempt (const InfJob *job);
guint inf_job_get_round (const InfJob *job);
const InfJobStep *inf_job_get_step (const InfJob *job, InfJobState step);

const char *const *inf_job_get_missing (const InfJob *job);
const char *const *inf_job_get_added (const InfJob *job);
gboolean inf_job_can_add_software (const InfJob *job);

GPtrArray *inf_job_get_hosts (const InfJob *job);
GPtrArray *inf_job_get_past_hosts (const InfJob *job);
GPtrArray *inf_job_list_last_hosts (const InfJob *job);
InfJobHost *inf_job_get_host (const InfJob *job, const InfPeerId *peer_id);
void inf_job_set_paid (InfJob *job, guint round, const InfPeerId *peer_id, guint64 ucredits);
GPtrArray *inf_job_get_excluded (const InfJob *job);
gboolean inf_job_is_declined_by (const InfJob *job, const InfPeerId *peer_id);
gboolean inf_job_is_excluded (const InfJob *job, const InfPeerId *peer_id);

const char *inf_job_get_reason (const InfJob *job);
GVariant *inf_job_get_cause (const InfJob *job);
void inf_job_set_cause (InfJob *job, GVariant *cause);
InfError inf_job_get_error_code (const InfJob *job);
const char *inf_job_get_save_error (const InfJob *job);
void inf_job_set_save_error (InfJob *job, const char *text);
char *inf_job_dup_state_text (const InfJob *job);
int inf_job_get_exit_status (const InfJob *job);
double inf_job_get_progress (const InfJob *job);
const char *inf_job_get_progress_text (const InfJob *job);
double inf_job_get_transfer_progress (const InfJob *job);
gboolean inf_job_is_blocked (const InfJob *job);
const char *inf_job_get_summary (const InfJob *job);
const char *inf_job_get_answer (const InfJob *job);
const char *inf_job_get_answer_label (const InfJob *job);
guint64 inf_job_get_spent_ucredits (const InfJob *job);
guint64 inf_job_get_spent_on_ucredits (const InfJob *job, const InfPeerId *peer_id);
GVariant *inf_job_describe_spent (const InfJob *job);
guint64 inf_job_get_worst_case_ucredits (const InfJob *job);
guint64 inf_job_spec_get_worst_case_ucredits (const InfJobSpec *spec, guint64 attempt_ucredits);
guint64 inf_job_get_price_ucredits (const InfJob *job);

const char *inf_job_get_log_path (const InfJob *job);
void inf_job_set_log_path (InfJob *job, const char *path);
const char *inf_job_get_copied_to (const InfJob *job);
const char *inf_job_get_notice (const InfJob *job);
void inf_job_mark_log_truncated (InfJob *job);
gboolean inf_job_is_log_truncated (const InfJob *job);
gboolean inf_job_has_lost_outputs (const InfJob *job);
void inf_job_set_result (InfJob *job, const char *copied_to, gboolean has_lost_outputs,
                         const char *notice);

GVariant *inf_job_to_variant (const InfJob *job);
InfJob *inf_job_from_variant (GVariant *value, InfJobSpec *spec, GError **error);

const char *inf_job_state_to_text (InfJobState state);
gboolean inf_job_state_from_text (const char *text, InfJobState *ret_state);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJob, inf_job_unref)
