#pragma once

#include "client-app/jobs/inf-job-item.h"

#define INF_TYPE_JOB_DETAILS (inf_job_details_get_type ())
G_DECLARE_FINAL_TYPE (InfJobDetails, inf_job_details, INF, JOB_DETAILS, InfItem)

void inf_job_details_update (InfJobDetails *self, InfJobItem *job, gint64 now_unix);
