#pragma once

#include "grid/submit/collect/inf-checkpoints.h"
#include "grid/submit/lease/inf-leaser.h"
#include "grid/submit/run/inf-extender.h"
#include "grid/submit/run/inf-program.h"
#include "grid/submit/stage/inf-copy-watch.h"
#include "grid/submit/stage/inf-input-staging.h"

#define INF_TYPE_JOB_RUNNER (inf_job_runner_get_type ())
G_DECLARE_FINAL_TYPE (InfJobRunner, inf_job_runner, INF, JOB_RUNNER, GObject)

/**
 * InfJobRunner:
 * @staging: (nullable): exists from the staging of a run to its end
 *
 * Owns the parts that run one job, and passes each action of the state machine to the part that
 * performs it. The parts report their results to @driver. The fields are read-only.
 */
struct _InfJobRunner
{
  GObject parent;

  InfJobDriver *driver;
  InfJobHosts *hosts;
  InfJobLeaser *leaser;
  InfJobCheckpoints *checkpoints;
  InfInputStaging *staging;
  InfJobProgram *program;
  InfJobExtender *extender;
  guint n_upgrades; /* searches for upgraded packages since the last launch */
  gboolean has_logged_suspension;
  guint logged_attempt; /* the last one whose failure is in the log */

  /*< private >*/
  InfCopyWatch *search; /* exists while this node searches for missing software */
};

InfJobRunner *inf_job_runner_new (InfJobDriver *driver, InfJobStdin *in);
void inf_job_runner_log_suspension (InfJobRunner *self);
void inf_job_runner_suspend (InfJobRunner *self);
char *inf_job_runner_dup_log_path (const InfJobContext *context, const InfRun *run);
InfJob *inf_job_runner_find_job (GHashTable *runners, InfJobStore *store, const char *text,
                                 GError **error);
