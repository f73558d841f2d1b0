#pragma once

#include "grid/submit/inf-job-program.h"
#include "grid/submit/inf-job-runner.h"
#include "grid/submit/inf-job-stager.h"
#include "grid/submit/inf-lease-client.h"
#include "grid/submit/plan/inf-plan.h"

struct _InfJobRunner
{
  GObject parent;

  InfJobContext *context;
  InfJob *job;
  InfJobKeeper keeper;
  InfJobNews *news;
  InfJobProgram *program;

  guint timer;
  GPtrArray *waiting_actions; /* of InfJobAction: taken once the job is in its store */
  guint store_timer;
  gint64 boot_unix_us; /* see inf_clock_take_step_us() */
  guint disk_timer;
  gboolean is_disk_full; /* as the job has said */
  gboolean is_flushing;
  gboolean must_flush_again;
  gboolean is_at_rest; /* nothing happens to the job any more in this run of the node */
  guint restart_timer; /* above 0 while a restarted job waits for its hosts to be known again */

  /* of the present round */
  InfPlan *plan;
  GHashTable *clients; /* InfPeerId → InfLeaseClient */
  GCancellable *cancellable;
  InfCopy *hashing; /* of the program and the inputs here; NULL without */
  guint hashing_timer;
  guint64 hashed_bytes;
  InfStagedFiles *staged;  /* what hosts fetch from here; NULL before it is hashed */
  GPtrArray *participants; /* of InfLeaseParticipant, the launcher's first */
  gboolean needs_mpi;
};

/* What an answer needs to find its way back: kept over the asynchronous call. */
typedef struct
{
  InfJobRunner *runner;
  guint round;
  InfPeerId host;
} InfJobAnswer;

InfJobAnswer *inf_job_answer_new (InfJobRunner *runner, guint round, const InfPeerId *host);
void inf_job_answer_free (InfJobAnswer *answer);

void inf_job_runner_watch_disk (InfJobRunner *runner);
void inf_job_runner_handle (InfJobRunner *runner, const InfJobEvent *event);
void inf_job_runner_answer (InfJobAnswer *answer, InfJobEventType type, const GError *error);
InfLeaseClient *inf_job_runner_get_client (InfJobRunner *runner, const InfPeerId *host);
InfLeaseClient *inf_job_runner_need_client (InfJobRunner *runner, const InfJobHost *host);

/* inf-job-runner-movement.c: what is told of files on their way */
void inf_job_runner_watch_hashing (InfJobRunner *runner, InfCopy *copy);
void inf_job_runner_forget_hashing (InfJobRunner *runner);
void inf_job_runner_tell_moved (InfJobRunner *runner);

/* inf-job-runner-hosts.c: what is done with each host until the program has ended */
void inf_job_runner_lease (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_stage (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_check (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_start_meter (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_stop_meter (InfJobRunner *runner, const InfJobAction *action);
InfJobAnswer *inf_job_answer_for (InfJobRunner *runner, const InfJobAction *action,
                                  const InfJobHost *host);
void inf_job_answer_later (InfJobAnswer *answer, InfJobEventType type, GError *error);

/* inf-job-runner-silence.c: hosts that don't answer while the program runs */
void inf_job_runner_review_silence (InfJobRunner *runner);

/* inf-job-runner-ending.c: what is done with each host once the program has ended */
void inf_job_runner_collect (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_settle (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_release (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_abandon (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_keep (InfJobRunner *runner, const InfJobAction *action);
