#pragma once

#include "client-app/jobs/inf-job-list.h"
#include "libinfinity/client/inf-service.h"
#include "widgets/preview/inf-csv-layout.h"

#include <gtk/gtk.h>

#define INF_TYPE_TASK_SHEET (inf_task_sheet_get_type ())
G_DECLARE_FINAL_TYPE (InfTaskSheet, inf_task_sheet, INF, TASK_SHEET, GObject)

InfTaskSheet *inf_task_sheet_new (InfService *service, InfJobItem *job);
InfTaskSheet *inf_task_sheet_new_for_project (InfService *service, InfJobList *jobs,
                                              const char *folder);
void inf_task_sheet_refresh (InfTaskSheet *self);
InfCsv *inf_task_sheet_get_table (InfTaskSheet *self);
const InfCsvLayout *inf_task_sheet_get_layout (InfTaskSheet *self, gboolean is_narrow);
const char *inf_task_sheet_get_problem (InfTaskSheet *self);
void inf_task_sheet_download (InfTaskSheet *self, GtkWidget *parent);
