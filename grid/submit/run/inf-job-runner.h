#pragma once

#include "grid/submit/collect/inf-job-checkpoints.h"
#include "grid/submit/lease/inf-job-leaser.h"
#include "grid/submit/run/inf-job-program.h"
#include "grid/submit/stage/inf-copy-watch.h"
#include "grid/submit/stage/inf-input-staging.h"

#define INF_TYPE_JOB_RUNNER (inf_job_runner_get_type ())
G_DECLARE_FINAL_TYPE (InfJobRunner, inf_job_runner, INF, JOB_RUNNER, GObject)

/**
 * InfJobRunner:
 * @staging: (nullable): exists from the staging of a run to its end
 *
 * Owns the parts of one run, and passes each action of the state machine to the part that
 * performs it. The parts report their results to @driver. The fields are read-only.
 */
struct _InfJobRunner
{
  GObject parent;

  InfRunDriver *driver;
  InfLeaseClients *hosts;
  InfJobLeaser *leaser;
  InfJobCheckpoints *checkpoints;
  InfInputStaging *staging;
  InfJobProgram *program;
  InfJobStreams *streams;

  /*< private >*/
  gboolean has_logged_failure;
  guint64 warned_limit_us; /* the time limit of the last warning */
  InfCopyWatch *search;    /* exists while this node searches for missing software */
};

InfJobRunner *inf_job_runner_new (InfRunDriver *driver, InfJobStreams *streams, InfPlan *plan);
void inf_job_runner_suspend (InfJobRunner *self);
