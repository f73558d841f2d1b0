#pragma once

#include "grid/submit/job/inf-run.h"

/* In a list of undelivered or withheld outputs, stands for all those that are not listed. */
#define INF_JOB_ALL_OUTPUTS "."

/* Retries that add missing software. They are independent of the retries in the spec. */
#define INF_JOB_MAX_SOFTWARE_RETRIES 10
#define INF_JOB_MAX_SOFTWARE_RUN_US G_TIME_SPAN_MINUTE /* of an attempt that is retried */

/* How long a prepaid job waits for a host that may have its result. */
#define INF_JOB_RESULT_TIMEOUT_US (7 * G_TIME_SPAN_DAY)

/* What became of a job's downloaded output files. Written by inf-delivery.c. */
typedef struct
{
  char *copied_to;           /* a directory besides the result folder */
  gboolean has_lost_outputs; /* data is missing from its result, or its tasks' files conflict */
  gboolean had_conflict;     /* when it ended; a later copy may have delivered the outputs */
  char *export_notice;       /* messages about the copy to the destination, one per line */
  char *export_errors;       /* likewise, about @undelivered */
  char **undelivered;        /* the outputs that the copy failed to deliver */
  char **withheld;           /* those that it left out for safety */
  gboolean withholds_data;   /* see #InfExportReport */
} InfJobDelivery;

/* What a job has learned from its failed runs. Written by inf-retry-policy.c. */
typedef struct
{
  GPtrArray *excluded;   /* the InfPeerId of each node that must not be chosen again */
  GPtrArray *busy_hosts; /* likewise: refused for now, but not excluded; not saved */
  guint refusals;
  guint n_failures; /* the retries used since the last newer checkpoint */
  char **dropped;   /* the names of the hosts that cannot run the program */
  guint unused;     /* keeps the place of a count that 0.10.0 saved */
  /* The failure that made the job choose new hosts. It is reported if no other hosts are found. */
  InfError problem_code;
  InfCause *problem;
} InfJobRetries;

/* Written by grid/submit/array/. */
typedef struct
{
  InfArrayView counts;
  InfArrayView steps; /* of a workflow */
  guint n_batches;
  char **unused;        /* keeps the place of a list that 0.10.0 saved */
  gboolean is_parallel; /* it has had several batches at once */
} InfJobTasks;

/**
 * InfJob:
 * @run: the current or last run. An array has many at once, so this one only sums them up, and is
 *   never active
 *
 * What the user has submitted. Outside grid/submit/job/, the fields are read-only unless their type
 * names a writer. Texts are %NULL if unset.
 */
struct _InfJob
{
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  char *id_text; /* 26 characters of base32 */
  char *name;
  /* An event may replace these two. A function that sends events must hold a reference. */
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  InfJobTasks tasks;
  InfRun run;
  gint64 submitted_unix_us;
  gint64 ended_unix_us;    /* when the job first reached SAVING or a final state, or 0 */
  gboolean uses_mpi;       /* its program is known to load MPI; set while leasing */
  gboolean has_read_stdin; /* its program has got input, which is not stored */

  /* While @run is active, these follow it. */
  InfJobState state;
  InfStateTimes state_times[INF_JOB_N_ACTIVE_STATES];
  gint64 deadline_us;
  InfJobOutcome outcome;
  InfError error_code; /* for `reason`; a program or host failure is INF_ERROR_JOB_FAILED */
  InfCause *cause;     /* why the job waits, has failed or was cancelled, or NULL */
  char *reason;        /* @cause in words */

  gboolean is_held;          /* it waits for other jobs, and not for hosts yet */
  gboolean avoids_submitter; /* it fitted on other nodes when it was submitted */
  gint64 queue_deadline_us;  /* monotonic; 0 until this attempt is queued; not saved */

  guint attempt;
  InfJobRetries retries;
  guint n_software_retries;
  guint unused;              /* keeps the place of a number that 0.11.0 saved */
  char **added;              /* the software that those have added */
  gint64 checkpoint_unix_us; /* when the latest downloaded checkpoint was copied, or 0 */
  gint64 kept_us;            /* the running time in the checkpoint that this attempt starts from */

  guint64 max_cost_ucredits; /* the bills and open vouchers of all runs never exceed this */
  GPtrArray *past_hosts;     /* of InfJobHost: the cost of earlier runs */
  InfResourceUse resources;  /* of those runs */
  gint64 earlier_us;         /* their running time */

  char *save_error;             /* why the result was not saved */
  guint n_earlier_results;      /* those that an old release has saved before a retry */
  guint n_merged_outputs;       /* the files that are lost if its result folder is deleted */
  gboolean is_from_old_release; /* 0.11.0 or earlier, whose results cannot be continued */
  InfJobDelivery delivery;
};

/* The stored forms. They omit the spec, and the members that are not needed after a restart. */
extern const InfRecordType inf_job_type, inf_run_type;

InfJob *inf_job_new (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name,
                     const InfJobSpec *spec, gint64 unix_us);
void inf_job_set_spec (InfJob *job, const InfJobSpec *spec);
void inf_job_set_findings (InfJob *job, const InfJobFindings *findings);
gboolean inf_job_is_array (const InfJob *job);
gboolean inf_job_is_finished (const InfJob *job);
gint64 inf_job_get_advance_us (const InfJob *job);
gboolean inf_job_is_prepaid (const InfJob *job);
InfJobState inf_job_get_end_state (const InfJob *job);
void inf_job_set_save_error (InfJob *job, const char *text);
GPtrArray *inf_job_list_last_hosts (const InfJob *job);
void inf_job_set_checkpoint_time (InfJob *job, gint64 unix_us);
char *inf_job_id_to_slurm (const char *id_text);
gint64 inf_job_get_time_left_us (const InfJob *job);
void inf_job_set_avoids_submitter (InfJob *job, gboolean avoids_submitter);
void inf_job_set_merged_outputs (InfJob *job, guint n_outputs);
void inf_job_set_program (InfJob *job, const InfObject *program);
void inf_job_note_read_stdin (InfJob *job);
gboolean inf_job_needs_stdin (const InfJob *job);
void inf_job_set_uses_mpi (InfJob *job, gboolean uses_mpi);
void inf_job_shift_times (InfJob *job, gint64 jump_us);
gboolean inf_job_can_extend (const InfJob *job);
gboolean inf_job_is_near_time_limit (const InfJob *job);
GPtrArray *inf_job_handle (InfJob *job, gint64 now_us, gint64 unix_us, const InfJobEvent *event);

guint64 inf_job_get_spent_ucredits (const InfJob *job);
guint64 inf_job_get_spent_on_ucredits (const InfJob *job, const InfPeerId *peer_id);
guint64 inf_job_get_mean_rate_ucredits (const InfJob *job, const InfJobHost *host);
GPtrArray *inf_job_list_paid_hosts (const InfJob *job);
guint64 inf_job_spec_quote (const InfJobSpec *spec, guint64 rate_ucredits, gint64 time_us);
void inf_job_renew_quote (InfJob *job, guint64 quote_ucredits);
guint64 inf_job_get_budget_ucredits (const InfJob *job);
gboolean inf_job_pauses_for_credits (const InfJob *job);
void inf_job_take_running_time (InfJob *job);
void inf_job_take_cost (InfJob *job, InfRun *run);

gboolean inf_job_needs_inputs (const InfJob *job);
gboolean inf_job_needs_outputs (const InfJob *job);
gboolean inf_job_has_old_result (const InfJob *job);
const char *inf_job_check_retry (const InfJob *job);

gboolean inf_job_waits_for_hosts (const InfJob *job);
gboolean inf_job_is_excluded (const InfJob *job, const InfPeerId *peer_id);
void inf_job_adopt_software (InfJob *job, const InfRun *run);

InfJob *inf_job_decode (GBytes *bytes, const InfJobSpec *spec, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJob, inf_record_unref)
