#pragma once

#include "client-app/jobs/inf-job-item.h"
#include "libinfinity/client/inf-keyed-list.h"
#include "libinfinity/client/inf-service.h"

#include <gio/gio.h>

#define INF_TYPE_JOB_LIST (inf_job_list_get_type ())

G_DECLARE_FINAL_TYPE (InfJobList, inf_job_list, INF, JOB_LIST, InfKeyedList)

gboolean inf_job_list_is_loaded (InfJobList *self);
const char *inf_job_list_get_error (InfJobList *self);
guint inf_job_list_get_n_active (InfJobList *self);

void inf_job_list_follow (InfJobList *self, InfService *service);
void inf_job_list_reload (InfJobList *self);
