#pragma once

#include "grid/inf-job-context.h"
#include "grid/lease/inf-lease-request.h"
#include "grid/submit/job/inf-job.h"
#include "grid/submit/plan/inf-plan.h"

/**
 * InfJobPlanner:
 * @candidates: (array length=n_candidates): every known node, including this one
 *
 * A snapshot of the grid and of this node's balance, for planning.
 */
typedef struct
{
  InfPlanCandidate *candidates;
  guint n_candidates;

  /*< private >*/
  const InfJobContext *context;
  GPtrArray *peers;
  InfPeerInfo *self;
  InfCause *credits_forecast;
  char *series;
  guint64 default_max_price_ucredits;
  guint64 balance_ucredits;
} InfJobPlanner;

InfCause *inf_job_planner_forecast_credits (const InfJobContext *context);
void inf_job_planner_init (InfJobPlanner *planner, const InfJobContext *context);
void inf_job_planner_clear (InfJobPlanner *planner);
InfPlanRequest inf_job_planner_make_request (const InfJobPlanner *planner, const InfJobSpec *spec,
                                             const InfJobFindings *findings);
gboolean inf_job_planner_fits_if_online (const InfJobPlanner *planner,
                                         const InfPlanRequest *request);

InfPlan *inf_job_planner_check_size (const InfJobPlanner *planner, const InfJobSpec *spec,
                                     const InfPlanRequest *request, InfPlan *plan);
InfPlan *inf_job_planner_plan (const InfJobContext *context, const InfJobSpec *spec,
                               const InfJobFindings *findings, const char *const *dropped,
                               gboolean lists_all_unusable);
guint64 inf_job_planner_fit_time_limit (const InfJobContext *context, const InfJobSpec *spec,
                                        const InfJobFindings *findings, guint64 wanted_us);
guint64 inf_job_planner_fit_memory (const InfJobContext *context, const InfJobSpec *spec,
                                    const InfJobFindings *findings, guint64 used_bytes,
                                    guint64 wanted_bytes);
gboolean inf_job_planner_should_avoid_submitter (const InfJobContext *context,
                                                 const InfJobSpec *spec,
                                                 const InfJobFindings *findings);
gboolean inf_job_planner_needs_submitter (const InfJobContext *context, const InfJobSpec *spec,
                                          const InfJobFindings *findings);
char *inf_job_planner_find_other_gpu (const InfJobContext *context, const InfJobSpec *spec,
                                      const InfJobFindings *findings, const char *model);
gboolean inf_job_planner_fits_without (const InfJobContext *context, const InfJobSpec *spec,
                                       const InfJobFindings *findings, const char *host);
guint64 inf_job_planner_quote (const InfJobContext *context, const InfJobSpec *spec,
                               const InfJobFindings *findings, gint64 time_us);
gboolean inf_job_planner_can_blame_silent_host (const InfJobContext *context,
                                                const InfPeerId *silent);
void inf_job_planner_fill_request (const InfJobContext *context, const InfRun *run,
                                   const InfJobHost *host, InfLeaseRequest *request);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfJobPlanner, inf_job_planner_clear)
