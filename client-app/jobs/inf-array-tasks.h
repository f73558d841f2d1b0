#pragma once

#include "client-app/jobs/inf-job-item.h"
#include "libinfinity/client/inf-service.h"

#include <gtk/gtk.h>

#define INF_TYPE_ARRAY_TASKS (inf_array_tasks_get_type ())
G_DECLARE_FINAL_TYPE (InfArrayTasks, inf_array_tasks, INF, ARRAY_TASKS, GtkBox)

GtkWidget *inf_array_tasks_new (InfService *service, InfJobItem *job);
