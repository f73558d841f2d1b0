#pragma once

#include "client-app/inf-client-model.h"

#include <gtk/gtk.h>

#define INF_TYPE_JOB_ACTIONS (inf_job_actions_get_type ())
G_DECLARE_FINAL_TYPE (InfJobActions, inf_job_actions, INF, JOB_ACTIONS, GSimpleActionGroup)

InfJobActions *inf_job_actions_new (GtkWidget *widget, InfClientModel *model);
void inf_job_actions_set_job (InfJobActions *self, InfJobItem *job);
