#pragma once

#include "client-app/inf-client-model.h"

#define INF_TYPE_JOB_RESULT (inf_job_result_get_type ())
G_DECLARE_FINAL_TYPE (InfJobResult, inf_job_result, INF, JOB_RESULT, InfItem)

void inf_job_result_load (InfJobResult *self, InfClientModel *model, const char *name);
void inf_job_result_verify (InfJobResult *self);
GListModel *inf_job_result_get_files (InfJobResult *self);
