#pragma once

#include "grid/submit/plan/inf-plan.h"

void inf_plan_find_far_hosts (InfPlan *plan, GPtrArray *usable);
GArray *inf_plan_gather_group (GPtrArray *usable, guint seed, gboolean *is_grouped);
