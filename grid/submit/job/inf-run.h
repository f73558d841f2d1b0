#pragma once

#include "common/inf-error.h"
#include "grid/lease/inf-lease-times.h"
#include "grid/submit/job/inf-job-event.h"
#include "grid/submit/job/inf-job-host.h"
#include "grid/submit/job/inf-misses.h"
#include "grid/submit/job/inf-state-times.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-array-view.h"
#include "libinfinity/views/inf-cause.h"
#include "libinfinity/views/inf-job-state.h"
#include "libinfinity/views/inf-notices.h"
#include "libinfinity/views/inf-progress-line.h"

#include <glib.h>

/* The state of a run whose leases are closed. Its outputs remain to be saved. */
#define INF_RUN_ENDED INF_JOB_SAVING

typedef struct _InfJob InfJob;

/* How a run or a job has ended. With the last three, a run leaves its tasks to another one. */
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

typedef enum
{
  INF_JOB_PHASE_MAIN,
  INF_JOB_PHASE_STOPPING,         /* the start of COLLECTING, until the program has exited */
  INF_JOB_PHASE_FINDING_SOFTWARE, /* the end of SETTLING */
} InfJobPhase;

/* Reset whenever the run enters a state. Only the phase is saved. */
typedef struct
{
  InfJobPhase phase;
  char *status;       /* transfer progress, or why the job is blocked */
  double transferred; /* the completed part of that transfer, or 0 */
  guint n_advances;   /* how often a transfer has made progress */
  gboolean is_blocked;
  InfJobHost *silent_host; /* the host that blocks the job by not replying, or NULL */
  gboolean is_overdue;     /* that host has probably failed */
} InfJobStateData;

/* The suspensions of a run. The first four members are saved. */
typedef struct
{
  InfSuspensionReason reason; /* the last that is known; see inf_run_get_suspended_host() */
  guint host_position;        /* of the host with that reason, in #InfRun.hosts */
  gint64 total_us;
  gint64 worked_us;  /* the running time before the last suspension */
  gint64 left_us;    /* see #InfSuspension */
  gint64 counted_us; /* the monotonic time up to which @total_us is counted, or 0 */
} InfRunSuspension;

/**
 * InfJobBatch:
 * @number: counts the array's batches from 1
 * @positions: a guint32 for each task in the list: its position in the array
 * @task_limit_us: the time limit of each task
 * @expected_slice_us: an estimate, for the hosts' waitlists, of how long the batch keeps its slots
 *   while other jobs wait. It does not decide when the slice ends
 * @list: two NUL-terminated strings for each task: its index, and the value of {}; not saved
 * @n_prior: on a standby, how many of the first tasks the submitter has committed
 * @n_allowed: the runner starts only this many tasks, from the start of the list
 * @ends_slice: whether it should start no further task while this node is online; not saved
 * @skipped: (nullable): a guint32 for each place in the list, from 0, whose task is no longer
 *   wanted; not saved
 *
 * The task list of an array's run. The last three fields are its controls, which change while it
 * runs.
 */
typedef struct
{
  guint number;
  GBytes *positions;
  guint64 task_limit_us;
  gint64 expected_slice_us;
  GBytes *list;
  guint n_prior;

  guint n_allowed;
  gboolean ends_slice;
  GBytes *skipped;
} InfJobBatch;

#define INF_JOB_BATCH_MAX_SKIPPED 1024

/* What is saved about a log. Written by the module that fills the log. */
typedef struct
{
  char *path;
  guint64 start_bytes;   /* where this attempt's output starts */
  gboolean is_truncated; /* it lacks some output */
} InfLogState;

/* What a program has told the user about its work, and how it has exited. */
typedef struct
{
  int exit_status; /* its wait status, or -1 until it exits */
  double progress; /* from 0 to 1, or -1 if the program has printed none */
  char *progress_text;
  InfStepCounts workflow;
  char *summary;
  char *answer; /* its short result, such as a number */
  char *answer_label;
} InfProgramStatus;

/**
 * InfRebase:
 * @from: the version of the input @path that a standby gave a run
 * @to: this node's version, which has the same lines in another order, and maybe more
 * @has_more_lines: whether it has more
 */
typedef struct
{
  char *path;
  InfObject from;
  InfObject to;
  gboolean has_more_lines;
} InfRebase;

extern const InfRecordType inf_rebase_type;

/**
 * InfRun:
 * @job: must outlive the run
 * @id: names the run's files in the job store. Successive runs of a plain job share the job's id,
 *   and @number tells them apart
 * @public_id: names the run on its hosts. It is @id, unless a standby has started the run
 * @is_foreign: whether another node has started it, and pays and closes its leases
 * @keeper: if @is_kept, the standby that has a copy of the ended leases, and replies for the hosts
 * @kept_checkpoint: (nullable): the signed checkpoint that @keeper has
 * @rebases: (element-type InfRebase): apply to the outputs when they are downloaded
 * @batch: written by grid/submit/array/; empty if the run has the only task of a plain job
 * @log: of a batch. The runs of a plain job write to the job's log
 * @notices: any module may add to them, and to @misses
 *
 * One set of leases that works on some of a job's tasks. It never chooses other hosts: it ends with
 * an outcome. Outside inf-run*.c, the other fields are read-only. Texts are %NULL if unset.
 */
struct _InfRun
{
  const InfJob *job;
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  char *id_text;
  guint8 public_id[INF_JOB_ID_SIZE_BYTES];
  gboolean is_foreign;
  gboolean is_kept;
  InfPeerId keeper;
  GBytes *kept_checkpoint;
  GPtrArray *rebases;
  guint number;
  guint attempt;
  InfJobBatch batch;
  InfLogState log;
  GPtrArray *notices;
  InfMisses misses;

  InfJobState state;
  InfJobStateData in_state;
  InfStateTimes state_times[INF_JOB_N_ACTIVE_STATES];
  gint64 deadline_us; /* the monotonic time at which a TICK is due, or G_MAXINT64 for never */

  GPtrArray *hosts; /* of InfJobHost, starting with that of rank 0 */
  gint64 limit_us;  /* how long the program may run */
  gint64 funded_us; /* the part of that which has credits */
  gint64 top_up_us; /* how far ahead it is kept funded; 0 if it began fully funded */
  gboolean is_metered;
  InfRunSuspension suspension;
  InfResourceUse resources; /* of the settled leases */

  InfJobOutcome outcome;
  InfError error_code;
  InfCause *cause; /* of the outcome, or NULL */
  InfError refusal_code;
  InfCause *refusal;        /* why the first host refused the run, or NULL */
  gboolean has_failed_exit; /* a host that then turns out to be dead becomes the cause instead */
  gboolean is_over_limit;   /* see #InfJobLoss */
  gboolean is_reclaimed;    /* likewise */
  char *unfit_host;         /* see #InfJobExit */
  gboolean is_refused;      /* it counts against the job's runs that use no retry */
  gboolean uses_retry;      /* it counts against the retries in the spec */

  /* Software, as items for inf_missing_from_text(). */
  char **missing; /* reported by the program, and not searched for yet */
  char **added;   /* by this run and by those before it */
  guint n_software_retries;
  gboolean has_outdated_packages; /* a host needs files that an upgrade has replaced */

  /* These two concern #InfMisses.software. */
  gboolean has_failed_early; /* see inf_batch_report_has_failed_early() */
  gboolean has_tried_missed; /* the search for it has ended; not saved */

  gboolean has_newer_checkpoint;
  gint64 checkpoint_run_us; /* the running time that this checkpoint holds, or 0 if unknown */
  InfProgramStatus program;
};

gint64 inf_run_find_top_up_us (const InfRun *run, guint64 available_ucredits);

InfRun *inf_run_decode (GBytes *bytes, const InfJob *job);

GPtrArray *inf_run_handle (InfRun *run, gint64 now_us, gint64 unix_us, const InfJobEvent *event);

InfRun *inf_run_new (const InfJob *job);
InfRun *inf_run_new_batch (const guint8 id[INF_JOB_ID_SIZE_BYTES], const InfJob *array,
                           guint number, const GArray *positions, gint64 limit_us);
void inf_run_set_plan (InfRun *run, const GPtrArray *hosts, gint64 funded_us);
void inf_run_set_keeper (InfRun *run, const InfPeerId *keeper, GBytes *checkpoint);
gboolean inf_run_is_active (const InfRun *run);
char *inf_run_get_array_id (const InfRun *run);
gboolean inf_run_is_batch (const InfRun *run);
gboolean inf_run_pauses_for_credits (const InfRun *run);
gboolean inf_run_is_detached (const InfRun *run);
gboolean inf_run_waits_for_outputs (const InfRun *run);
InfJobHost *inf_run_get_host (const InfRun *run, const InfPeerId *peer_id);
const char *inf_run_get_progress_text (const InfRun *run);
gboolean inf_run_is_blocked (const InfRun *run);
double inf_run_get_transfer_progress (const InfRun *run);
void inf_run_set_progress (InfRun *run, double progress);
void inf_run_set_checkpoint_notice (InfRun *run, const InfCause *notice);
void inf_run_set_failed_early (InfRun *run, gboolean has_failed_early);
gboolean inf_run_may_lack_missed (const InfRun *run);
gboolean inf_run_uses_leases (const InfRun *run);
InfJobHost *inf_run_get_silent_host (const InfRun *run);
InfCause *inf_run_describe_silence (const InfRun *run, const InfJobHost *host);
void inf_run_set_newer_checkpoint (InfRun *run, gboolean is_newer, gint64 run_us);
void inf_run_adopt_duration (InfRun *run, gint64 limit_us);

InfJobHost *inf_run_get_suspended_host (const InfRun *run);
gboolean inf_run_is_host_asleep (const InfRun *run, const InfJobHost *host);
gint64 inf_run_get_running_us (const InfRun *run, gint64 unix_us);
InfCause *inf_run_describe_suspension (const InfRun *run, gint64 unix_us);
InfCause inf_run_describe_suspension_reason (const InfRun *run);

int inf_program_status_get_exit_code (const InfProgramStatus *program);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRun, inf_record_unref)
