#pragma once

#include "client-app/inf-client-model.h"

#include <adwaita.h>

#define INF_TYPE_JOB_PAGE (inf_job_page_get_type ())
G_DECLARE_FINAL_TYPE (InfJobPage, inf_job_page, INF, JOB_PAGE, AdwBin)

InfJobPage *inf_job_page_new (InfClientModel *model, InfJobItem *job);
InfJobItem *inf_job_page_get_job (InfJobPage *self);
GObject *inf_job_page_get_details (InfJobPage *self);
void inf_job_page_search (InfJobPage *self);
void inf_job_page_set_narrow (InfJobPage *self, gboolean is_narrow);
void inf_job_page_return_to_table (InfJobPage *self);
