#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-plan-view.h"

typedef enum
{
  INF_OFFER_STATE_OPEN,
  INF_OFFER_STATE_APPROVED,
  INF_OFFER_STATE_LEFT_OUT,
} InfOfferState;

InfPreviewView *inf_job_preview_fetch (const InfJobSpec *spec, GError **error);
char **inf_job_question_list_offers (const GPtrArray *offers, InfOfferState state);
const char *inf_job_question_get_other_owner (const InfJobSpec *spec);
gboolean inf_job_question_approve_missing (const InfJobSpec *spec, const char *job, GError **error);
gboolean inf_job_question_resolve (const InfJobSpec *spec, GError **error);
