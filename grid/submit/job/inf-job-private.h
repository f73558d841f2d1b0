#pragma once

#include "grid/submit/job/inf-retry-policy.h"

#define INF_JOB_STAGE_IDLE_TIMEOUT_US (120 * G_USEC_PER_SEC)

/* The context of one inf_job_handle() call: the current time and the actions produced so far. */
typedef struct
{
  InfJob *job; /* not for inf-run*.c */
  InfRun *run;
  gint64 now_us;
  gint64 unix_us;
  GPtrArray *actions;
} InfJobTransition;

extern const InfRecordType inf_job_delivery_type;

/* Defined in inf-job.c. */
void inf_job_set_cause (InfJob *job, InfError code, const InfCause *cause);
void inf_job_transition_enter (InfJobTransition *transition, InfJobState state, gint64 timeout_us);
void inf_job_transition_begin_run (InfJobTransition *transition);
void inf_job_transition_save (InfJobTransition *transition);
void inf_job_transition_end (InfJobTransition *transition, InfJobOutcome outcome, InfError code,
                             const InfCause *cause);

/* Defined in inf-array-transition.c. */
gboolean inf_job_transition_in_array (InfJobTransition *transition, const InfJobEvent *event);

/* Defined in inf-cost.c. */
guint64 inf_job_host_get_cost_ucredits (const InfJobHost *host, gint64 time_us);
guint64 inf_run_get_max_cost_ucredits (const InfRun *run);
void inf_job_scale_quote (InfJob *job, guint64 old_limit_us);

/* Defined in inf-user-retry.c. */
void inf_job_transition_retry (InfJobTransition *transition);

/* Defined in inf-retry-policy.c. */
gboolean inf_job_is_requeued (const InfJob *job);

/* Defined in inf-fields.c. */
void inf_run_attach (InfRun *run, const InfJob *job, const guint8 id[INF_JOB_ID_SIZE_BYTES]);
InfJob *inf_job_alloc (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name,
                       const InfJobSpec *spec);

/* Defined in inf-run.c. */
void inf_run_transition_dispatch (InfJobTransition *transition, const InfJobEvent *event);
gboolean inf_run_transition_is_due (InfJobTransition *transition, gint64 deadline_us,
                                    const InfJobEvent *event);

/* Defined in inf-run-record.c. */
void inf_run_begin_next (InfRun *run);
gboolean inf_run_has_task_status (const InfRun *run);
void inf_run_fund (InfRun *run, gint64 funded_us);
void inf_run_extend (InfRun *run, gint64 limit_us);
InfJobHost *inf_job_host_get_total (GPtrArray *totals, const InfJobHost *host);
void inf_run_end_sum (InfRun *sum, gint64 run_us);

/* Defined in inf-run-transition.c. */
void inf_run_set_cause (InfRun *run, InfError code, const InfCause *cause);
void inf_run_set_problem (InfRun *run, InfError code, const InfCause *cause);
void inf_state_times_advance (InfStateTimes *state_times, InfJobState from, InfJobState to,
                              gint64 unix_us);
void inf_job_host_note_loss (InfJobHost *host, InfJobLossKind kind);
InfCause inf_run_describe_time_limit (const InfRun *run);
InfCause inf_run_describe_loss (const InfRun *run, const InfJobHost *host, const InfJobLoss *loss);
void inf_run_transition_enter (InfJobTransition *transition, InfJobState state, gint64 timeout_us);
void inf_run_reset_state (InfRun *run);
void inf_run_transition_note_progress (InfJobTransition *transition, const InfJobEvent *event,
                                       gint64 timeout_us);
gboolean inf_run_are_hosts_ready (const InfRun *run);
void inf_run_transition_act (InfJobTransition *transition, InfJobActionType type);
void inf_run_transition_act_on (InfJobTransition *transition, InfJobActionType type,
                                guint run_number, InfJobHost *host);
void inf_run_transition_act_on_held (InfJobTransition *transition, InfJobActionType type);
void inf_run_transition_late_reply (InfJobTransition *transition, GPtrArray *hosts,
                                    const InfJobEvent *event);

/* Defined in inf-run-leasing.c. */
void inf_run_set_hosts (InfRun *run, const GPtrArray *hosts);
void inf_run_transition_start (InfJobTransition *transition, gint64 funded_us);
void inf_run_transition_in_leasing (InfJobTransition *transition, InfJobHost *host,
                                    const InfJobEvent *event);

/* Defined in inf-run-ending.c. */
void inf_run_transition_settle (InfJobTransition *transition);
void inf_run_transition_collect (InfJobTransition *transition);
void inf_run_transition_stop_program (InfJobTransition *transition);
void inf_run_transition_terminate (InfJobTransition *transition, InfJobOutcome outcome,
                                   InfError code, const InfCause *cause);
void inf_run_transition_in_grace (InfJobTransition *transition, InfJobHost *host,
                                  const InfJobEvent *event);
void inf_run_transition_end (InfJobTransition *transition, InfJobOutcome outcome, InfError code,
                             const InfCause *cause);
InfJobOutcome inf_run_note_failure (InfRun *run, InfJobHost *host);
void inf_run_transition_fail (InfJobTransition *transition, InfJobHost *host, InfError code,
                              const InfCause *cause);
void inf_run_transition_interrupt (InfJobTransition *transition, const InfCause *cause);
void inf_run_transition_exited (InfJobTransition *transition, const InfJobEvent *event);
void inf_run_transition_in_collecting (InfJobTransition *transition, InfJobHost *host,
                                       const InfJobEvent *event);
void inf_run_transition_in_settling (InfJobTransition *transition, InfJobHost *host,
                                     const InfJobEvent *event);
void inf_run_transition_cancel (InfJobTransition *transition, const char *text);
void inf_run_transition_give_up_host (InfJobTransition *transition, gboolean uses_retry);

/* Defined in inf-run-suspension.c. */
void inf_run_transition_note_suspension (InfJobTransition *transition, const InfJobEvent *event);
gboolean inf_run_transition_expire_suspension (InfJobTransition *transition);
void inf_run_transition_move (InfJobTransition *transition);
void inf_run_sum_suspensions (InfRun *sum, GPtrArray *batches);

/* Defined in inf-run-missing.c. */
void inf_run_set_missing (InfRun *run, const char *const *missing);
gboolean inf_run_transition_find_software (InfJobTransition *transition);
gboolean inf_run_transition_in_finding_software (InfJobTransition *transition,
                                                 const InfJobEvent *event);
