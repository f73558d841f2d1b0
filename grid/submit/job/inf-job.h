#pragma once

#include "grid/submit/job/inf-run.h"

/* In a list of undelivered or withheld outputs, stands for all those that are not listed. */
#define INF_JOB_ALL_OUTPUTS "."

/* Retries that add missing software. They are independent of the retries in the spec. */
#define INF_JOB_MAX_SOFTWARE_RETRIES 10
#define INF_JOB_MAX_SOFTWARE_RUN_US G_TIME_SPAN_MINUTE /* of an attempt that is retried */

/* How long a prepaid job waits for a host that may have its result. */
#define INF_JOB_RESULT_TIMEOUT_US (7 * G_TIME_SPAN_DAY)

/* What became of a job's downloaded output files. Written by inf-job-delivery.c. */
typedef struct
{
  char *copied_to;           /* a directory besides the result folder */
  gboolean has_lost_outputs; /* data is missing from its result, or its tasks' files conflict */
  gboolean had_conflict;     /* when it ended; a later copy may have delivered the outputs */
  GPtrArray *notices; /* about the copy to the destination. The errors are about @undelivered */
  char **undelivered; /* the outputs that the copy failed to deliver */
  char **withheld;    /* those that it left out for safety */
  gboolean withholds_data; /* see #InfExportSummary */
  gboolean has_outputs;    /* besides empty folders and the state of tools */
  char **output_folders;   /* those that got outputs, if @copied_to is set */
  guint n_output_folders;
  char **unsent_folders; /* see inf_output_folders_find_unsent() */
  guint n_copied;        /* the files and links in @output_folders */
  guint64 copied_bytes;
  char **appended; /* the first outputs whose lines a new job would add again */

  /* The outputs outside the job's folders; see #InfOutputOffer. */
  guint n_offered;      /* those that are not delivered yet */
  gboolean is_declined; /* the user has said no to them */
  char **accepted_folders;
  guint n_accepted;
  guint64 accepted_bytes;
} InfJobDelivery;

/* What a job has learned from its failed runs. Written by inf-retry-policy.c. */
typedef struct
{
  GPtrArray *excluded;   /* the InfPeerId of each node that must not be chosen again */
  GPtrArray *busy_hosts; /* likewise: refused for now, but not excluded; not saved */
  guint refusals;
  guint n_failures; /* the retries used since the last newer checkpoint */
  char **dropped;   /* the names of the hosts that cannot run the program */
  guint n_upgrades; /* the searches for upgraded packages since the last launch; not saved */
  /* The failure that made the job choose new hosts. It is reported if no other hosts are found. */
  InfError setback_code;
  InfCause *setback;
  InfCause *restart; /* what ended the previous attempt, unless the user has retried the job */
} InfJobRetries;

/* Written by grid/submit/array/. */
typedef struct
{
  InfArrayView counts;
  InfArrayView steps; /* of a workflow */
  guint n_batches;
  GPtrArray *hosts;     /* of InfJobHost: each node that has had a batch; see #InfTaskRow */
  gboolean is_parallel; /* it has had several batches at once */
} InfJobTasks;

/* See the diagram in inf-job.c. Users see the finer #InfJobState. */
typedef enum
{
  INF_JOB_STAGE_HELD,
  INF_JOB_STAGE_WAITING,
  INF_JOB_STAGE_ACTIVE,
  INF_JOB_STAGE_SAVING,
  INF_JOB_STAGE_ENDED,
} InfJobStage;

/* How the job's work has ended. It is empty until then, and again before another run. */
typedef struct
{
  guint run_number; /* of the run that has ended a plain job, or 0 */
  gint64 run_us;
  gint64 suspended_us;
  gboolean has_failed_exit; /* see #InfRun */
  gboolean is_over_limit;   /* likewise */
  InfProgramStatus program;
} InfJobEnding;

/**
 * InfJob:
 * @runs: (element-type InfRun): those whose end the job has not handled yet, oldest first. Only an
 *   ACTIVE job has any, and a plain one has exactly one then
 * @ended_runs: (element-type InfRun): those that the job store has yet to remove; not saved
 * @outcome: in an ACTIVE job, it means that no more runs will start
 * @notices: any module may add to them, and to @misses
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
  GPtrArray *runs;
  GPtrArray *ended_runs;
  guint n_runs; /* the number of a plain job's latest run */
  InfLogState log;
  gint64 submitted_unix_us;
  gint64 ended_unix_us;    /* when the job first reached SAVING or ENDED, or 0 */
  gboolean uses_mpi;       /* its program is known to load MPI; set while leasing */
  gboolean has_read_stdin; /* its program has got input, which is not stored */

  InfJobStage stage;
  gboolean is_queued; /* it is WAITING, and has found no hosts at its first try */
  InfStateTimes state_times[INF_JOB_N_ACTIVE_STATES]; /* without those of @runs */
  gint64 deadline_us;   /* the monotonic time at which a TICK is due, or G_MAXINT64 for never */
  char *blocked_reason; /* why this node keeps the job from going on; not saved */
  InfJobOutcome outcome;
  InfError error_code; /* for `reason`; a program or host failure is INF_ERROR_JOB_FAILED */
  InfCause *cause;     /* why the job waits, has failed or was cancelled, or NULL */
  InfJobEnding ending;
  GPtrArray *notices;
  InfMisses misses;

  gboolean awaits_release;   /* its dependencies have not released it, even if it has ENDED */
  gboolean avoids_submitter; /* it fitted on other nodes when it was submitted */
  gint64 queue_deadline_us;  /* monotonic; 0 until this attempt is queued; not saved */

  guint attempt;
  InfJobRetries retries;
  guint n_software_retries;
  char **added;              /* the software that those have added */
  gint64 checkpoint_unix_us; /* when the latest downloaded checkpoint was copied, or 0 */
  gint64 kept_us;            /* the running time in the checkpoint that this attempt starts from */

  guint64 max_cost_ucredits; /* the bills and open vouchers of all runs never exceed this */
  GPtrArray *past_hosts;     /* of InfJobHost: the cost of the ended runs */
  InfResourceUse resources;  /* of those runs */
  gint64 earlier_us;         /* their running time, without that of @ending */

  char *save_error;        /* why the result was not saved */
  guint n_merged_outputs;  /* the files that are lost if its result folder is deleted */
  gboolean has_old_result; /* from 0.11.0 or earlier, so that no run may add to it */
  InfJobDelivery delivery;

  GBytes *adopted_leases; /* the id of the first lease of each run that a standby has handed back */
  gboolean is_salvaged;   /* it had ended, and only saves such runs, without delivering them */
};

/* The stored forms. They omit the spec, and the members that are not needed after a restart. */
extern const InfRecordType inf_job_type, inf_run_type;

InfJob *inf_job_new (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name,
                     const InfJobSpec *spec, gint64 unix_us);
void inf_job_set_spec (InfJob *job, const InfJobSpec *spec);
void inf_job_set_findings (InfJob *job, const InfJobFindings *findings);
gboolean inf_job_is_array (const InfJob *job);
bool inf_job_may_have_other_code (const InfJob *job);
InfRun *inf_job_get_run (const InfJob *job);
InfJobState inf_job_get_state (const InfJob *job);
gboolean inf_job_is_finished (const InfJob *job);
gint64 inf_job_get_advance_us (const InfJob *job);
gboolean inf_job_is_prepaid (const InfJob *job);
InfJobState inf_job_get_end_state (const InfJob *job);
void inf_job_set_checkpoint_time (InfJob *job, gint64 unix_us);
void inf_job_remove_missing_bill (InfJob *job, const InfJobHost *host);
char *inf_job_explain_cause (const InfCause *cause);
char *inf_job_id_to_slurm (const char *id_text);
gint64 inf_job_get_time_left_us (const InfJob *job);
void inf_job_set_avoids_submitter (InfJob *job, gboolean avoids_submitter);
void inf_job_set_merged_outputs (InfJob *job, guint n_outputs);
gboolean inf_job_awaits_answer (const InfJob *job);
gboolean inf_job_is_delivery_incomplete (const InfJob *job);
gboolean inf_job_has_undelivered_outputs (const InfJob *job);
void inf_job_set_program (InfJob *job, const InfObject *program);
void inf_job_set_blocked (InfJob *job, const char *reason);
double inf_job_get_task_progress (const InfJob *job);
void inf_job_update_task_hosts (InfJob *job);
void inf_job_note_read_stdin (InfJob *job);
gboolean inf_job_needs_stdin (const InfJob *job);
void inf_job_set_uses_mpi (InfJob *job, gboolean uses_mpi);
void inf_job_shift_times (InfJob *job, gint64 jump_us);
gboolean inf_job_has_adopted (const InfJob *job, const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES]);
void inf_job_continue (InfJob *job, guint attempt, guint n_failures, gint64 kept_us);
void inf_job_note_salvaged (InfJob *job);
void inf_job_note_adopted (InfJob *job, const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES]);
gboolean inf_job_can_extend (const InfJob *job);
gboolean inf_job_is_near_time_limit (const InfJob *job);
GPtrArray *inf_job_handle (InfJob *job, gint64 now_us, gint64 unix_us, const InfJobEvent *event);

guint64 inf_job_get_spent_ucredits (const InfJob *job);
guint64 inf_job_get_repaid_ucredits (const InfJob *job, const InfPeerId *peer_id);
guint64 inf_job_get_spent_on_ucredits (const InfJob *job, const InfPeerId *peer_id);
guint64 inf_job_get_mean_rate_ucredits (const InfJob *job, const InfJobHost *host);
guint64 inf_job_spec_quote (const InfJobSpec *spec, guint64 rate_ucredits, gint64 time_us);
void inf_job_renew_quote (InfJob *job, guint64 quote_ucredits);
guint64 inf_job_get_budget_ucredits (const InfJob *job);
guint64 inf_job_get_unspent_ucredits (const InfJob *job);
gboolean inf_job_pauses_for_credits (const InfJob *job);
void inf_job_add_cost (InfJob *job, const InfJobHost *host);

gboolean inf_job_needs_inputs (const InfJob *job);
gboolean inf_job_needs_outputs (const InfJob *job);
const char *inf_job_check_retry (const InfJob *job);

gboolean inf_job_waits_for_hosts (const InfJob *job);
gboolean inf_job_is_excluded (const InfJob *job, const InfPeerId *peer_id);
void inf_job_adopt_software (InfJob *job, const InfRun *run);

GPtrArray *inf_job_list_leased_hosts (const InfJob *job);

InfJob *inf_job_decode (GBytes *bytes, const InfJobSpec *spec, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJob, inf_record_unref)
