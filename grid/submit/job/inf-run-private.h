#pragma once

#include "grid/submit/job/inf-retry-policy.h"

#define INF_JOB_STAGE_IDLE_TIMEOUT_US (120 * G_USEC_PER_SEC)

/* The context of one inf_run_handle() call: the current time and the actions produced so far. */
typedef struct
{
  InfRun *run;
  gint64 now_us;
  gint64 unix_us;
  GPtrArray *actions;
} InfRunTransition;

/* Defined in inf-fields.c. */
void inf_run_attach (InfRun *run, const InfJob *job, const guint8 id[INF_JOB_ID_SIZE_BYTES]);

/* Defined in inf-run-record.c. */
gboolean inf_run_has_task_status (const InfRun *run);
gboolean inf_run_is_suspendable (const InfRun *run);
void inf_run_fund (InfRun *run, gint64 funded_us);
void inf_run_extend (InfRun *run, gint64 limit_us);

/* Defined in inf-run-transition.c. */
void inf_run_set_cause (InfRun *run, InfError code, const InfCause *cause);
void inf_run_set_refusal (InfRun *run, InfError code, const InfCause *cause);
void inf_job_host_note_loss (InfJobHost *host, InfJobLossKind kind);
InfCause inf_run_describe_time_limit (const InfRun *run);
InfCause inf_run_describe_loss (const InfRun *run, const InfJobHost *host, const InfJobLoss *loss);
void inf_run_transition_enter (InfRunTransition *transition, InfJobState state, gint64 timeout_us);
void inf_run_transition_note_progress (InfRunTransition *transition, const InfJobEvent *event,
                                       gint64 timeout_us);
gboolean inf_run_are_hosts_ready (const InfRun *run);
void inf_run_transition_act (InfRunTransition *transition, InfJobActionType type);
void inf_run_transition_act_on (InfRunTransition *transition, InfJobActionType type,
                                InfJobHost *host);
void inf_run_transition_act_on_held (InfRunTransition *transition, InfJobActionType type);
void inf_run_transition_late_reply (InfRunTransition *transition, const InfJobEvent *event);

/* Defined in inf-run-leasing.c. */
void inf_run_begin (InfRun *run, gint64 now_us, gint64 unix_us);
void inf_run_transition_in_leasing (InfRunTransition *transition, InfJobHost *host,
                                    const InfJobEvent *event);

/* Defined in inf-run-ending.c. */
void inf_run_transition_settle (InfRunTransition *transition);
void inf_run_transition_collect (InfRunTransition *transition);
void inf_run_transition_stop_program (InfRunTransition *transition);
void inf_run_transition_terminate (InfRunTransition *transition, InfJobOutcome outcome,
                                   InfError code, const InfCause *cause);
void inf_run_transition_in_grace (InfRunTransition *transition, InfJobHost *host,
                                  const InfJobEvent *event);
void inf_run_transition_end (InfRunTransition *transition, InfJobOutcome outcome, InfError code,
                             const InfCause *cause);
InfJobOutcome inf_run_note_failure (InfRun *run, InfJobHost *host);
void inf_run_transition_fail (InfRunTransition *transition, InfJobHost *host, InfError code,
                              const InfCause *cause);
void inf_run_transition_interrupt (InfRunTransition *transition, const InfCause *cause);
void inf_run_transition_exited (InfRunTransition *transition, const InfJobEvent *event);
void inf_run_transition_in_collecting (InfRunTransition *transition, InfJobHost *host,
                                       const InfJobEvent *event);
void inf_run_transition_in_settling (InfRunTransition *transition, InfJobHost *host,
                                     const InfJobEvent *event);
void inf_run_transition_cancel (InfRunTransition *transition, InfCause *because);
void inf_run_transition_give_up_host (InfRunTransition *transition, gboolean uses_retry);

/* Defined in inf-run-suspension.c. */
void inf_run_transition_note_suspension (InfRunTransition *transition, const InfJobEvent *event);
gboolean inf_run_transition_expire_suspension (InfRunTransition *transition);
void inf_run_transition_move (InfRunTransition *transition);

/* Defined in inf-run-missing.c. */
void inf_run_set_missing (InfRun *run, const char *const *missing);
gboolean inf_run_transition_find_software (InfRunTransition *transition);
gboolean inf_run_transition_in_finding_software (InfRunTransition *transition,
                                                 const InfJobEvent *event);
