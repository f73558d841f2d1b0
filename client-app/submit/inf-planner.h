#pragma once

#include "client-app/inf-client-model.h"
#include "client-app/submit/inf-plan-summary.h"
#include "libinfinity/spec/inf-job-spec.h"

#define INF_TYPE_PLANNER (inf_planner_get_type ())
G_DECLARE_FINAL_TYPE (InfPlanner, inf_planner, INF, PLANNER, GObject)

InfPlanner *inf_planner_new (InfClientModel *model, InfPlanSummary *summary);
void inf_planner_set_active (InfPlanner *self, gboolean is_active);
void inf_planner_set_request (InfPlanner *self, InfJobSpec *request);
InfJobSpec *inf_planner_get_spec (InfPlanner *self);
