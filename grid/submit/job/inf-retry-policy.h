#pragma once

#include "grid/submit/job/inf-job.h"

/* Why a task that has failed did not exit by itself. */
typedef enum
{
  INF_TASK_STOP_NONE,
  INF_TASK_STOP_TIME_LIMIT,
  INF_TASK_STOP_RESOURCE_LIMIT,
  INF_TASK_STOP_CRASH,
  INF_TASK_STOP_MEMORY_LIMIT,
  INF_N_TASK_STOPS,
} InfTaskStop;

gboolean inf_retry_policy_has_retries_left (const InfJob *job);
InfJobOutcome inf_retry_policy_end_run (InfJob *job, InfRun *run);
void inf_retry_policy_note_queued (InfJob *job);
void inf_retry_policy_restore (InfJob *job);
gboolean inf_retry_policy_wants_other_host (const InfRun *run, int wait_status);
void inf_retry_policy_drop_host (InfJob *job, const char *name);
gint64 inf_retry_policy_get_move_delay_us (gint64 lost_us, gint64 waited_us, gint64 left_us);
gboolean inf_retry_policy_plans_move (const InfRun *run, gint64 *ret_delay_us);
gboolean inf_retry_policy_may_retry (const InfRun *run);
gboolean inf_retry_policy_has_free_run (const InfRun *run);
InfJobOutcome inf_retry_policy_judge_refusal (const InfRun *run);
gboolean inf_retry_policy_can_add_software (const InfRun *run);
gboolean inf_retry_policy_is_fatal (const InfRun *run);
const InfCause *inf_retry_policy_get_setback (const InfRun *run);
InfJobFault inf_retry_policy_judge_host (const InfRun *run, const InfJobHost *host);
InfTaskStop inf_retry_policy_judge_task (const InfRun *run, gboolean was_first_interrupted,
                                         InfTaskStop before, gboolean *ret_fails);
