#pragma once

#include "common/inf-error.h"
#include "grid/lease/inf-lease-times.h"
#include "grid/submit/job/inf-job-event.h"
#include "grid/submit/job/inf-job-host.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-array-view.h"
#include "libinfinity/views/inf-cause.h"
#include "libinfinity/views/inf-job-state.h"

#include <glib.h>

/* In a list of undelivered or withheld outputs, stands for all those that are not listed. */
#define INF_JOB_ALL_OUTPUTS "."

/* Retries that add missing software. They are independent of the retries in the spec. */
#define INF_JOB_MAX_SOFTWARE_RETRIES 3
#define INF_JOB_MAX_SOFTWARE_RUN_US G_TIME_SPAN_MINUTE /* of an attempt that is retried */

/* How long a prepaid job waits for a host that may have its result. */
#define INF_JOB_RESULT_TIMEOUT_US (7 * G_TIME_SPAN_DAY)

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

/* How the job's use of its current hosts ended. This determines the job's next state once the
 * leases are closed. */
typedef enum
{
  INF_JOB_OUTCOME_NONE,
  INF_JOB_OUTCOME_DONE,
  INF_JOB_OUTCOME_FAILED,
  INF_JOB_OUTCOME_CANCELLED,
  INF_JOB_OUTCOME_RETRY,
  INF_JOB_OUTCOME_REPLAN,
  INF_JOB_OUTCOME_QUEUE,
} InfJobOutcome;

/* What has happened on the job's current hosts. Each round starts with an empty one. */
typedef struct
{
  InfJobOutcome outcome;
  gboolean is_metered;
  /* Whether the program exited with an error. If a host then turns out to be dead, the dead host
   * is reported as the reason instead. */
  gboolean has_outdated_packages; /* a host needs files that an upgrade has replaced */
  gboolean has_failed_exit;
  gboolean uses_retry; /* the next attempt counts against the retries in the spec */
  gboolean has_newer_checkpoint;
  gint64 checkpoint_run_us; /* the running time that this checkpoint holds, or 0 if unknown */
  int exit_status;          /* the program's wait status, or -1 until it exits */
  double progress;          /* from 0 to 1, or -1 if the program has reported none */
  char *progress_text;
  char *summary;
  char *answer; /* the short result that the program reported, such as a number */
  char *answer_label;
  char *checkpoint_warning; /* why the latest checkpoint is incomplete or out of date */
  char *notice;             /* messages about the result, one per line */
} InfJobRun;

typedef enum
{
  INF_JOB_PHASE_MAIN,
  INF_JOB_PHASE_STOPPING,         /* the start of COLLECTING, until the program has exited */
  INF_JOB_PHASE_FINDING_SOFTWARE, /* the end of SETTLING */
} InfJobPhase;

/* Reset whenever the job enters a state. Only the phase is saved. */
typedef struct
{
  InfJobPhase phase;
  char *status;       /* transfer progress, or why the job is blocked */
  double transferred; /* the completed part of that transfer, or 0 */
  gboolean is_blocked;
  InfJobHost *silent_host; /* the host that blocks the job by not replying, or NULL */
} InfJobStateData;

/**
 * InfJobBatch:
 * @array_id: the id of the array as text, or %NULL if the job is no batch
 * @number: counts the array's batches from 1
 * @positions: a guint32 for each task in the list: its position in the array
 * @task_limit_us: the time limit of each task. The limit in the batch's spec is for all of them
 * @turn_us: how long the array expects a batch to keep its slots while other jobs wait
 * @list: two NUL-terminated strings for each task: its index, and the value of {}; not saved
 * @has_failed_task: set for the merge; not saved
 * @n_allowed: the runner starts only this many tasks, from the start of the list
 * @ends_turn: whether it should start no further task while this node is online; not saved
 * @skipped: (nullable): a guint32 for each place in the list, from 0, whose task is no longer
 *   wanted; not saved
 *
 * A hidden job that runs a list of an array's tasks. The last three fields are its controls, which
 * change while it runs.
 */
typedef struct
{
  char *array_id;
  char *array_name;
  guint number;
  GBytes *positions;
  guint64 task_limit_us;
  gint64 turn_us;
  GBytes *list;
  gboolean has_failed_task;

  guint n_allowed;
  gboolean ends_turn;
  GBytes *skipped;
} InfJobBatch;

#define INF_JOB_BATCH_MAX_SKIPPED 1024

/**
 * InfJob:
 *
 * A submitted job. Outside grid/submit/job/, the fields are read-only. Texts are %NULL if unset.
 */
typedef struct _InfJob
{
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  char *id_text; /* 26 characters of base32 */
  char *name;
  InfJobSpec *spec;

  InfJobState state;
  InfJobStateData in_state;
  InfJobRun run;
  guint attempt;
  guint round; /* how often hosts were chosen; a retry or a refused lease starts a new round */
  gint64 submitted_unix_us;
  gint64 ended_unix_us; /* when the job first reached SAVING or a final state, or 0 */
  InfJobStep steps[INF_JOB_N_STEPS];
  gint64 deadline_us; /* the monotonic time at which a TICK is due, or G_MAXINT64 for never */

  GPtrArray *hosts;      /* the InfJobHost items of this round, starting with that of rank 0 */
  GPtrArray *past_hosts; /* those of earlier rounds */
  GPtrArray *excluded;   /* the InfPeerId of each node that must not be chosen again */

  InfError error_code; /* for `reason`; a program or host failure is INF_ERROR_JOB_FAILED */
  InfCause *cause;     /* why the job waits, has failed or was cancelled, or NULL */
  char *reason;        /* @cause in words */
  char *save_error;    /* why the result was not saved */

  /* Software, as items for inf_missing_from_text(). */
  char **missing; /* reported by the last attempt, and not searched for yet */
  char **added;   /* added by retries */

  guint64 max_cost_ucredits; /* the bills and open vouchers of all attempts never exceed this */
  gint64 top_up_us; /* how far ahead this attempt is kept funded; 0 if it began fully funded */

  InfResourceUse resources; /* of the settled leases of all attempts and batches */

  char *log_path;
  guint64 log_start_bytes;   /* where this attempt's output starts in the log */
  gint64 funded_us;          /* the running time that this attempt has credits for */
  gboolean is_log_truncated; /* the log lacks some output */

  gint64 checkpoint_unix_us; /* when the latest downloaded checkpoint was copied, or 0 */
  gint64 kept_us;            /* the running time in the checkpoint that this attempt starts from */

  /* These fields describe the job's downloaded output files. */
  char *copied_to;           /* a directory besides the result folder */
  gboolean has_lost_outputs; /* data is missing from its result, or its tasks' files conflict */
  gboolean had_conflict;     /* when it ended; a later copy may have delivered the outputs */
  char *export_notice;       /* messages about the copy to the destination, one per line */
  char *export_errors;       /* likewise, about @undelivered */
  char **undelivered;        /* the outputs that the copy failed to deliver */
  char **withheld;           /* those that it left out for safety */
  gboolean withholds_data;   /* see #InfExportReport */

  gboolean is_held;  /* it waits for other jobs, and not for hosts yet */
  gboolean uses_mpi; /* its program is known to load MPI; set while leasing */
  InfJobBatch batch;

  /* An array has no leases. Its hosts sum up those of its batches. */
  InfArrayView array;
  guint n_batches;
  guint n_merged_outputs; /* the files that are lost if its result folder is deleted */
  char **task_reasons;  /* POSITION=TEXT for the first tasks that exceeded a limit of their host */
  gboolean is_parallel; /* it has had several batches at once */

  /*< private >*/
  gboolean avoids_submitter; /* it fitted on other nodes when it was submitted */
  guint refusals;
  guint n_earlier_results;  /* those saved before the user retried the job */
  guint n_failures;         /* the retries used since the last newer checkpoint */
  gint64 queue_deadline_us; /* monotonic; 0 until this attempt is queued; not saved */
  GPtrArray *busy_hosts;    /* of InfPeerId: refused for now, but not excluded; not saved */
  /* The failure that made the job choose new hosts. It is reported if no other hosts are found. */
  InfError problem_code;
  InfCause *problem;
  guint n_software_retries; /* these are included in `attempt` */
} InfJob;

InfJob *inf_job_new (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name, InfJobSpec *spec,
                     gint64 unix_us);

GPtrArray *inf_job_handle (InfJob *job, gint64 now_us, gint64 unix_us, const InfJobEvent *event);

gint64 inf_job_get_step_us (const InfJob *job);
gboolean inf_job_is_prepaid (const InfJob *job);
gboolean inf_job_is_detached (const InfJob *job);
gboolean inf_job_waits_for_outputs (const InfJob *job);

char *inf_job_id_to_slurm (const char *id_text);

gboolean inf_job_is_array (const InfJob *job);
gboolean inf_job_is_batch (const InfJob *job);
gboolean inf_job_is_finished (const InfJob *job);
InfJobState inf_job_get_end_state (const InfJob *job);
void inf_job_shift_times (InfJob *job, gint64 step_us);

gboolean inf_job_uses_leases (const InfJob *job);
gboolean inf_job_can_extend (const InfJob *job);
gboolean inf_job_is_near_time_limit (const InfJob *job);

gint64 inf_job_get_time_left_us (const InfJob *job);
gboolean inf_job_has_retries_left (const InfJob *job);
gboolean inf_job_waits_for_hosts (const InfJob *job);
void inf_job_set_newer_checkpoint (InfJob *job, gboolean is_newer, gint64 run_us);

gboolean inf_job_can_add_software (const InfJob *job);

gboolean inf_job_needs_inputs (const InfJob *job);
gboolean inf_job_needs_outputs (const InfJob *job);
const char *inf_job_check_retry (const InfJob *job);
InfJobHost *inf_job_get_silent_host (const InfJob *job);
InfCause *inf_job_describe_silence (const InfJob *job, const InfJobHost *host);

GPtrArray *inf_job_list_last_hosts (const InfJob *job);
InfJobHost *inf_job_get_host (const InfJob *job, const InfPeerId *peer_id);
void inf_job_set_paid (InfJob *job, guint round, const InfPeerId *peer_id, guint64 ucredits);
gboolean inf_job_is_excluded (const InfJob *job, const InfPeerId *peer_id);

void inf_job_set_save_error (InfJob *job, const char *text);
const char *inf_job_get_progress_text (const InfJob *job);
double inf_job_get_transfer_progress (const InfJob *job);
gboolean inf_job_is_blocked (const InfJob *job);
guint64 inf_job_get_spent_ucredits (const InfJob *job);
guint64 inf_job_get_mean_rate_ucredits (const InfJob *job, const InfJobHost *host);
guint64 inf_job_get_spent_on_ucredits (const InfJob *job, const InfPeerId *peer_id);
GPtrArray *inf_job_list_paid_hosts (const InfJob *job);
guint64 inf_job_spec_quote (const InfJobSpec *spec, guint64 rate_ucredits, gint64 time_us);
void inf_job_renew_quote (InfJob *job, guint64 quote_ucredits);
guint64 inf_job_get_budget_ucredits (const InfJob *job);
gint64 inf_job_find_top_up_us (const InfJob *job, guint64 available_ucredits);
gboolean inf_job_pauses_for_credits (const InfJob *job);
guint64 inf_job_get_price_ucredits (const InfJob *job);

void inf_job_add_missing_bill (InfJob *job, const InfJobHost *host, guint64 reserved_ucredits);
void inf_job_remove_missing_bill (InfJob *job, const InfJobHost *host);
void inf_job_set_log_path (InfJob *job, const char *path);
void inf_job_set_checkpoint_time (InfJob *job, gint64 unix_us);
void inf_job_set_checkpoint_warning (InfJob *job, const char *text);
void inf_job_mark_log_truncated (InfJob *job);
void inf_job_add_not_found (InfJob *job, const char *const *items);
void inf_job_add_no_internet (InfJob *job);
void inf_job_add_batch_not_found (InfJob *array, const InfJob *batch);
void inf_job_set_result (InfJob *job, gboolean has_lost_outputs, const char *notice);

InfJob *inf_job_new_batch (const guint8 id[INF_JOB_ID_SIZE_BYTES], InfJob *array,
                           const GArray *positions, gint64 limit_us, gint64 unix_us);
void inf_job_count_batches (InfJob *array, GPtrArray *batches);
void inf_job_add_batch_cost (InfJob *array, InfJob *batch);

/* The stored form. It omits the spec, and the members that are not needed after a restart. */
extern const InfRecordType inf_job_type;
InfJob *inf_job_decode (GBytes *bytes, InfJobSpec *spec, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJob, inf_record_unref)
