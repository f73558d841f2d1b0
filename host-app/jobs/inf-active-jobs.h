#pragma once

#include "host-app/inf-host-model.h"

#include <gtk/gtk.h>

#define INF_TYPE_ACTIVE_JOBS (inf_active_jobs_get_type ())

G_DECLARE_FINAL_TYPE (InfActiveJobs, inf_active_jobs, INF, ACTIVE_JOBS, GtkBox)

void inf_active_jobs_set_model (InfActiveJobs *self, InfHostModel *model, GListModel *leases);
