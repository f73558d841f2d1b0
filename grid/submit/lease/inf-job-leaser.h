#pragma once

#include "grid/software/inf-software.h"
#include "grid/submit/lease/inf-lease-clients.h"
#include "grid/submit/plan/inf-plan.h"

#define INF_TYPE_JOB_LEASER (inf_job_leaser_get_type ())
G_DECLARE_FINAL_TYPE (InfJobLeaser, inf_job_leaser, INF, JOB_LEASER, GObject)

/**
 * InfJobLeaser:
 * @software: (nullable): the job's environment; set before the leases are requested
 * @needs_mpi: whether even a single process may load MPI; set with @software
 *
 * Requests, pays for and closes a run's leases. The fields are read-only.
 *
 * The leaser takes its actions directly from the driver, and its pending requests keep both alive.
 * It can therefore release a lease that is granted after the run has ended.
 */
struct _InfJobLeaser
{
  GObject parent;

  InfSoftware *software;
  gboolean needs_mpi;

  /*< private >*/
  InfRunDriver *driver;
  InfLeaseClients *hosts;
  InfPlan *plan;
};

InfJobLeaser *inf_job_leaser_new (InfLeaseClients *hosts, InfPlan *plan);
