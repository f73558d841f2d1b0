#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-plan-view.h"

void inf_submission_print_warnings (const InfJobSpec *spec);
InfPlanView *inf_submission_fetch_plan (const InfJobSpec *spec, GError **error);
gboolean inf_submission_check_inputs (const InfPlanView *plan, GError **error);
InfPlanView *inf_submission_check_plan (InfJobSpec *spec, GError **error);
char *inf_submission_send (const InfJobSpec *spec, GError **error);
gboolean inf_submission_approve (const InfJobSpec *spec, InfPlanView *plan, GError **error);
