#pragma once

#include "grid/submit/inf-job-program.h"
#include "grid/submit/inf-job-runner.h"
#include "grid/submit/inf-job-stager.h"
#include "grid/submit/inf-lease-client.h"
#include "grid/submit/inf-software-upload.h"
#include "grid/submit/plan/inf-plan.h"

struct _InfJobRunner
{
  GObject parent;

  InfJobContext *context;
  InfJob *job;
  InfJobResultStore result_store;
  InfJobNotifier *notifier;
  InfJobProgram *program;

  guint timer;
  GPtrArray *waiting_actions; /* InfJobAction items to perform once the job is saved */
  guint store_timer;
  gint64 boot_unix_us; /* boot time, used to detect wall clock changes */
  guint status_timer;  /* runs while the job is leasing or running */
  guint disk_timer;
  gboolean is_disk_full; /* whether the job was last told the disk is full */
  gboolean is_flushing;
  gboolean must_flush_again;
  gboolean is_suspended; /* events are ignored until the node restarts */
  guint restart_timer;   /* runs while a resumed job waits for gossip to find its hosts */

  /* The following fields are reset whenever the job chooses new hosts. */
  InfPlan *plan;
  GHashTable *clients; /* InfPeerId → InfLeaseClient */
  GCancellable *cancellable;
  InfCopy *hashing; /* progress of local hashing or packing, or NULL */
  guint hashing_timer;
  guint64 hashed_bytes;
  InfImagePin *image;        /* NULL unless the job has an image */
  InfSoftware *software;     /* NULL until leasing starts, or if the job has none */
  InfSoftwareUpload *upload; /* exists while hosts are staging @software */
  InfStagedFiles *staged;    /* the files for hosts to download; NULL until hashed */
  GPtrArray *participants;   /* InfLeaseParticipant: this node, then the hosts */
  gboolean needs_mpi;
};

/* The context of an asynchronous call. It identifies the host, and the job's choice of hosts
 * (the round), that the result belongs to. */
typedef struct
{
  InfJobRunner *runner;
  guint round;
  InfPeerId host;
} InfJobCall;

InfJobCall *inf_job_call_new (InfJobRunner *runner, guint round, const InfPeerId *host);
void inf_job_call_free (InfJobCall *call);

void inf_job_runner_watch_disk (InfJobRunner *runner);
void inf_job_runner_handle (InfJobRunner *runner, const InfJobEvent *event);
void inf_job_runner_complete (InfJobCall *call, InfJobEventType type, const GError *error);
InfLeaseClient *inf_job_runner_get_client (InfJobRunner *runner, const InfPeerId *host);
InfLeaseClient *inf_job_runner_need_client (InfJobRunner *runner, const InfJobHost *host);

/* Defined in inf-job-runner-progress.c. */
void inf_job_runner_watch_hashing (InfJobRunner *runner, InfCopy *copy);
void inf_job_runner_forget_hashing (InfJobRunner *runner);
void inf_job_runner_report_progress (InfJobRunner *runner);
void inf_job_runner_watch_hosts (InfJobRunner *runner);

/* Defined in inf-job-runner-hosts.c. */
void inf_job_runner_lease (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_stage (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_check (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_start_meter (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_stop_meter (InfJobRunner *runner, const InfJobAction *action);
InfJobCall *inf_job_call_new_for_action (InfJobRunner *runner, const InfJobAction *action,
                                         const InfJobHost *host);
void inf_job_call_complete_later (InfJobCall *call, InfJobEventType type, GError *error);

/* Defined in inf-job-runner-software.c. */
void inf_job_runner_start_upload (InfJobRunner *runner);

/* Defined in inf-job-runner-missing.c. */
void inf_job_runner_handle_exit (InfJobRunner *runner, const InfJobEvent *event);
void inf_job_runner_find_software (InfJobRunner *runner, const InfJobAction *action);

/* Defined in inf-job-runner-outage.c. */
void inf_job_runner_check_outages (InfJobRunner *runner);

/* Defined in inf-job-runner-ending.c. */
void inf_job_runner_collect (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_settle (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_release (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_abandon (InfJobRunner *runner, const InfJobAction *action);
void inf_job_runner_save (InfJobRunner *runner, const InfJobAction *action);
