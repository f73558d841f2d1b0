#pragma once

#include "host-app/inf-host-model.h"
#include "widgets/peers/inf-peer-list.h"

#include <adwaita.h>

#define INF_TYPE_HOST_OVERVIEW (inf_host_overview_get_type ())

G_DECLARE_FINAL_TYPE (InfHostOverview, inf_host_overview, INF, HOST_OVERVIEW, AdwBin)

void inf_host_overview_set_model (InfHostOverview *self, InfHostModel *model, InfPeerList *peers);
