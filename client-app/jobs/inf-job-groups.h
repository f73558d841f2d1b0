#pragma once

#include "client-app/jobs/inf-job-item.h"

#define INF_TYPE_JOB_GROUPS (inf_job_groups_get_type ())
G_DECLARE_FINAL_TYPE (InfJobGroups, inf_job_groups, INF, JOB_GROUPS, GObject)

InfJobGroups *inf_job_groups_new (GListModel *jobs);
GListModel *inf_job_groups_get_rows (InfJobGroups *self);
void inf_job_groups_set_flat (InfJobGroups *self, gboolean is_flat);
void inf_job_groups_update_job (InfJobGroups *self, InfJobItem *job);
