#pragma once

#include "grid/job/inf-job.h"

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

struct _InfJob
{
  gatomicrefcount ref_count;

  guint8 id[INF_JOB_ID_SIZE_BYTES];
  char *id_text;
  char *name;
  InfJobSpec *spec;

  InfJobState state;
  guint attempt;
  guint round;
  guint refusals;
  gint64 submitted_unix_us;
  gint64 ended_unix_us;
  InfJobStep steps[INF_JOB_N_STEPS];
  gint64 deadline_us;

  GPtrArray *hosts;
  GPtrArray *past_hosts;
  GPtrArray *excluded;
  GPtrArray *decliners; /* the excluded hosts whose owners declined the job; not saved */

  InfJobOutcome outcome;
  InfError error_code;
  char *reason;
  GVariant *cause;  /* machine-readable reason, or NULL */
  char *save_error; /* why the result was not saved, or NULL */
  /* The failure that made the job choose new hosts. It is reported if no other hosts are found. */
  InfError problem_code;
  char *problem;
  GVariant *problem_cause;
  gboolean is_stopping;
  gboolean is_metered;
  /* Whether the program exited with an error. If a host then turns out to be dead, the dead host
   * is reported as the reason instead. */
  gboolean has_failed_exit;

  char **missing; /* see inf_job_get_missing() */
  char **added;
  guint n_software_retries;     /* these are included in `attempt` */
  gboolean is_finding_software; /* not saved; the search starts over after a restart */

  double progress;
  char *progress_text;
  char *step_status;   /* transfer progress, or why the job is blocked; not saved */
  double transferred;  /* the completed part of the transfer in step_status, or 0 */
  gboolean is_blocked; /* step_status says why the job is blocked */
  char *summary;
  char *answer;
  char *answer_label;
  guint64 worst_case_ucredits;
  int exit_status;
  char *log_path;
  gboolean is_log_truncated; /* the log lacks some output; not saved */
  /* These fields describe the job's downloaded output files. They are saved in their own
   * database columns. */
  char *copied_to;
  gboolean has_lost_outputs;
  char *notice;
};

/* The context of one inf_job_handle() call: the current time and the actions produced so far. */
typedef struct
{
  InfJob *job;
  gint64 now_us;
  gint64 unix_us;
  GPtrArray *actions;
} InfJobTransition;

InfJob *inf_job_alloc (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name, InfJobSpec *spec);

void inf_job_set_reason (InfJob *job, InfError code, const char *text, GVariant *cause);
void inf_job_set_problem (InfJob *job, InfError code, const char *text, GVariant *cause);
void inf_job_exclude (InfJob *job, const InfPeerId *peer_id);

/* Defined in inf-job-transition.c. */
void inf_job_transition_enter (InfJobTransition *transition, InfJobState state, gint64 timeout_us);
void inf_job_transition_note_progress (InfJobTransition *transition, const InfJobEvent *event,
                                       gint64 timeout_us);
void inf_job_transition_act (InfJobTransition *transition, InfJobActionType type);
void inf_job_transition_act_on (InfJobTransition *transition, InfJobActionType type, guint round,
                                InfJobHost *host);
void inf_job_transition_act_on_held (InfJobTransition *transition, InfJobActionType type);
gboolean inf_job_are_hosts_ready (const InfJob *job);
void inf_job_transition_begin_round (InfJobTransition *transition);
void inf_job_transition_queue (InfJobTransition *transition, InfError code, const char *text,
                               GVariant *cause);
void inf_job_transition_late_reply (InfJobTransition *transition, const InfJobEvent *event);

/* Defined in inf-job-leasing.c. */
void inf_job_transition_in_planning (InfJobTransition *transition, const InfJobEvent *event);
void inf_job_transition_in_leasing (InfJobTransition *transition, InfJobHost *host,
                                    const InfJobEvent *event);

/* Defined in inf-job.c. */
void inf_job_transition_stage (InfJobTransition *transition);

/* Defined in inf-job-ending.c. */
void inf_job_transition_end (InfJobTransition *transition, InfJobOutcome outcome, InfError code,
                             const char *text, GVariant *cause);
void inf_job_transition_fail (InfJobTransition *transition, InfJobHost *host, InfError code,
                              const char *text, GVariant *cause);
void inf_job_transition_exited (InfJobTransition *transition, const InfJobEvent *event);
void inf_job_transition_interrupt (InfJobTransition *transition, const char *text);
void inf_job_transition_terminate (InfJobTransition *transition, InfJobOutcome outcome,
                                   InfError code, const char *text, GVariant *cause);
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

/* Defined in inf-job-missing.c. */
void inf_job_set_missing (InfJob *job, const char *const *missing);
void inf_job_note_missing (InfJob *job, const char *const *missing);
gboolean inf_job_transition_find_software (InfJobTransition *transition);
gboolean inf_job_transition_in_finding_software (InfJobTransition *transition,
                                                 const InfJobEvent *event);

/* Defined in inf-job-reason.c. */
char *inf_job_reason_of_host (const InfJobHost *host, const char *text, const char *fallback);
char *inf_job_reason_of_loss (const InfJob *job, const InfJobHost *host, const InfJobEvent *event);
char *inf_job_reason_of_exit (int status, const char *last_output, InfError *ret_code);
GVariant *inf_job_cause (const char *code);
GVariant *inf_job_cause_of_host (const char *code, const InfJobHost *host, const char *detail);
GVariant *inf_job_cause_of_loss (const InfJob *job, const InfJobHost *host,
                                 const InfJobEvent *event);
GVariant *inf_job_cause_of_exit (int status, const char *last_output);
