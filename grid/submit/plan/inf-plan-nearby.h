#pragma once

#include "grid/submit/plan/inf-plan.h"

InfPlan *inf_plan_choose_nearby (InfPlan *plan, const InfPlanRequest *request, GPtrArray *usable);
