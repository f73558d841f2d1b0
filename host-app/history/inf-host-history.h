#pragma once

#include "host-app/inf-host-model.h"

#include <adwaita.h>

#define INF_TYPE_HOST_HISTORY (inf_host_history_get_type ())

G_DECLARE_FINAL_TYPE (InfHostHistory, inf_host_history, INF, HOST_HISTORY, AdwBin)

void inf_host_history_set_model (InfHostHistory *self, InfHostModel *model);
void inf_host_history_search (InfHostHistory *self);
