#pragma once

#include "client-app/submit/inf-draft.h"

#include <gtk/gtk.h>

#define INF_TYPE_TASK_TILES (inf_task_tiles_get_type ())
G_DECLARE_FINAL_TYPE (InfTaskTiles, inf_task_tiles, INF, TASK_TILES, GtkBox)

void inf_task_tiles_set_draft (InfTaskTiles *self, InfJobDraft *draft);
void inf_task_tiles_set_tasks (InfTaskTiles *self, GPtrArray *tasks);
void inf_task_tiles_set_hosts (InfTaskTiles *self, const GPtrArray *hosts);
