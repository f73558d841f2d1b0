#pragma once

#include "client-app/jobs/inf-job-facts.h"

#include <gtk/gtk.h>

G_BEGIN_DECLS

#define INF_TYPE_STEP_BAR (inf_step_bar_get_type ())

G_DECLARE_FINAL_TYPE (InfStepBar, inf_step_bar, INF, STEP_BAR, GtkWidget)

void inf_step_bar_show (InfStepBar *self, const InfJobFacts *facts);

G_END_DECLS
