#pragma once

#include "client-app/jobs/inf-task-item.h"
#include "libinfinity/client/inf-service.h"

#define INF_TYPE_TASK_LIST (inf_task_list_get_type ())
G_DECLARE_FINAL_TYPE (InfTaskList, inf_task_list, INF, TASK_LIST, GObject)

InfTaskList *inf_task_list_new (InfService *service, const char *job_id);
void inf_task_list_refresh (InfTaskList *self, guint n_tasks);
