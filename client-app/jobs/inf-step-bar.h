#pragma once

#include "client-app/jobs/inf-job-facts.h"

#include <gtk/gtk.h>

#define INF_TYPE_STEP_BAR (inf_step_bar_get_type ())

G_DECLARE_FINAL_TYPE (InfStepBar, inf_step_bar, INF, STEP_BAR, GtkWidget)

void inf_step_bar_show (InfStepBar *self, const InfJobFacts *facts);
