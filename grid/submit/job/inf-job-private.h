#pragma once

#include "grid/submit/job/inf-job.h"

#define INF_JOB_STAGE_IDLE_TIMEOUT_US (120 * G_USEC_PER_SEC)

/* The context of one inf_job_handle() call: the current time and the actions produced so far. */
typedef struct
{
  InfJob *job;
  gint64 now_us;
  gint64 unix_us;
  GPtrArray *actions;
} InfJobTransition;

extern const InfRecordType inf_job_run_type;

InfJob *inf_job_alloc (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name, InfJobSpec *spec);

void inf_job_exclude (InfJob *job, const InfPeerId *peer_id);

/* Defined in inf-job-transition.c. */
void inf_job_host_note_loss (InfJobHost *host, InfJobLossKind kind);
void inf_job_set_cause (InfJob *job, InfError code, const InfCause *cause);
void inf_job_set_wait_cause (InfJob *job, InfError code, const InfCause *cause);
void inf_job_set_problem (InfJob *job, InfError code, const InfCause *cause);
InfCause inf_job_describe_loss (const InfJob *job, const InfJobHost *host, const InfJobLoss *loss);
void inf_job_transition_enter (InfJobTransition *transition, InfJobState state, gint64 timeout_us);
void inf_job_transition_note_progress (InfJobTransition *transition, const InfJobEvent *event,
                                       gint64 timeout_us);
void inf_job_transition_act (InfJobTransition *transition, InfJobActionType type);
void inf_job_transition_act_on (InfJobTransition *transition, InfJobActionType type, guint round,
                                InfJobHost *host);
void inf_job_transition_act_on_held (InfJobTransition *transition, InfJobActionType type);
gboolean inf_job_are_hosts_ready (const InfJob *job);
void inf_job_transition_begin_round (InfJobTransition *transition);
void inf_job_transition_queue (InfJobTransition *transition, InfError code, const InfCause *cause);
void inf_job_transition_late_reply (InfJobTransition *transition, const InfJobEvent *event);

/* Defined in inf-job-array.c. */
gboolean inf_job_transition_in_array (InfJobTransition *transition, const InfJobEvent *event);

/* Defined in inf-job-attempts.c. */
gboolean inf_job_is_requeued (const InfJob *job);
void inf_job_count_attempt (InfJob *job);

/* Defined in inf-job-extension.c. */
void inf_job_transition_extend (InfJobTransition *transition, guint64 limit_us);

/* Defined in inf-job-cost.c. */
guint64 inf_job_host_get_cost_ucredits (const InfJobHost *host, gint64 time_us);
guint64 inf_job_get_attempt_cost_ucredits (const InfJob *job);
void inf_job_fund (InfJob *job, gint64 funded_us);
void inf_job_scale_quote (InfJob *job, guint64 old_limit_us);

/* Defined in inf-job-leasing.c. */
void inf_job_transition_lack_hosts (InfJobTransition *transition, InfError code,
                                    const InfCause *cause);
void inf_job_transition_in_planning (InfJobTransition *transition, const InfJobEvent *event);
void inf_job_transition_in_leasing (InfJobTransition *transition, InfJobHost *host,
                                    const InfJobEvent *event);

/* Defined in inf-job-ending.c. */
void inf_job_transition_end (InfJobTransition *transition, InfJobOutcome outcome, InfError code,
                             const InfCause *cause);
InfJobOutcome inf_job_note_failure (InfJob *job, const InfJobHost *host);
void inf_job_transition_fail (InfJobTransition *transition, InfJobHost *host, InfError code,
                              const InfCause *cause);
void inf_job_transition_exited (InfJobTransition *transition, const InfJobEvent *event);
void inf_job_transition_interrupt (InfJobTransition *transition, const InfCause *cause);
void inf_job_transition_terminate (InfJobTransition *transition, InfJobOutcome outcome,
                                   InfError code, const InfCause *cause);
void inf_job_transition_in_grace (InfJobTransition *transition, InfJobHost *host,
                                  const InfJobEvent *event);
void inf_job_transition_stop_program (InfJobTransition *transition);
void inf_job_transition_collect (InfJobTransition *transition);
void inf_job_transition_settle (InfJobTransition *transition);
void inf_job_transition_in_collecting (InfJobTransition *transition, InfJobHost *host,
                                       const InfJobEvent *event);
void inf_job_transition_in_settling (InfJobTransition *transition, InfJobHost *host,
                                     const InfJobEvent *event);
void inf_job_transition_cancel (InfJobTransition *transition, const char *text);
void inf_job_transition_save (InfJobTransition *transition);
void inf_job_transition_in_saving (InfJobTransition *transition, const InfJobEvent *event);

/* Defined in inf-job-retry.c. */
void inf_job_transition_give_up_host (InfJobTransition *transition, gboolean uses_retry);
void inf_job_transition_retry (InfJobTransition *transition);

/* Defined in inf-job-missing.c. */
void inf_job_set_missing (InfJob *job, const char *const *missing);
gboolean inf_job_transition_find_software (InfJobTransition *transition);
gboolean inf_job_transition_in_finding_software (InfJobTransition *transition,
                                                 const InfJobEvent *event);
