#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-plan-view.h"

InfPreviewView *inf_job_preview_fetch (const InfJobSpec *spec, GError **error);
char *inf_job_question_list_offers (const GPtrArray *offers, gboolean is_approved);
gboolean inf_job_question_approve_missing (const InfJobSpec *spec, const char *job, GError **error);
gboolean inf_job_question_resolve (const InfJobSpec *spec, GError **error);
