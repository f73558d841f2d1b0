#pragma once

#include "results/inf-destination.h"
#include "results/inf-export-session.h"

/* Chooses the directory of each output. That is the one that the user chose, unless it is the job's
 * project. In that case, the outputs in each of the job's input folders return to that folder. */
typedef struct _InfExportPlan InfExportPlan;

InfExportPlan *inf_export_plan_new (InfExportSession *session, GError **error);
void inf_export_plan_free (InfExportPlan *self);

const GPtrArray *inf_export_plan_get_destinations (InfExportPlan *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfExportPlan, inf_export_plan_free)
