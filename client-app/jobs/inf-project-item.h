#pragma once

#include <gio/gio.h>

#define INF_TYPE_PROJECT_ITEM (inf_project_item_get_type ())
G_DECLARE_FINAL_TYPE (InfProjectItem, inf_project_item, INF, PROJECT_ITEM, GObject)

InfProjectItem *inf_project_item_new (const char *folder);
const char *inf_project_item_get_folder (InfProjectItem *self);
void inf_project_item_set_n_jobs (InfProjectItem *self, guint n_jobs);
