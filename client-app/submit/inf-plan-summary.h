#pragma once

#include "libinfinity/inf-item.h"

#define INF_TYPE_PLAN_SUMMARY (inf_plan_summary_get_type ())
G_DECLARE_FINAL_TYPE (InfPlanSummary, inf_plan_summary, INF, PLAN_SUMMARY, InfItem)

void inf_plan_summary_set_plan (InfPlanSummary *self, GVariant *plan, GVariant *spec);
void inf_plan_summary_set_message (InfPlanSummary *self, const char *title, const char *detail,
                                   const char *button);
