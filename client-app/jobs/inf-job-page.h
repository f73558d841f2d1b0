#pragma once

#include "client-app/inf-client-model.h"

#include <adwaita.h>

#define INF_TYPE_JOB_PAGE (inf_job_page_get_type ())

G_DECLARE_FINAL_TYPE (InfJobPage, inf_job_page, INF, JOB_PAGE, AdwBin)

void inf_job_page_set_model (InfJobPage *self, InfClientModel *model);
void inf_job_page_set_id (InfJobPage *self, const char *id);
void inf_job_page_search (InfJobPage *self);
void inf_job_page_set_narrow (InfJobPage *self, gboolean is_narrow);
