#pragma once

#include "libinfinity/inf-item.h"

#include <gio/gio.h>

#define INF_TYPE_JOB_ITEM (inf_job_item_get_type ())
G_DECLARE_FINAL_TYPE (InfJobItem, inf_job_item, INF, JOB_ITEM, InfItem)

InfJobItem *inf_job_item_new (GVariant *job);
void inf_job_item_update (InfJobItem *self, GVariant *changes);

const char *inf_job_item_get_id (InfJobItem *self);
gboolean inf_job_item_has_state (InfJobItem *self, const char *state);
gboolean inf_job_item_matches (InfJobItem *self, const char *folded);
GListModel *inf_job_item_get_nodes (InfJobItem *self);

const char *inf_job_item_get_state_label (InfJobItem *self);
char *inf_job_item_format_answer (InfJobItem *self);
char *inf_job_item_format_reason (InfJobItem *self);
