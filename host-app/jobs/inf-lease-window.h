#pragma once

#include "host-app/inf-host-model.h"
#include "host-app/jobs/inf-lease-item.h"

#include <adwaita.h>

#define INF_TYPE_LEASE_WINDOW (inf_lease_window_get_type ())

G_DECLARE_FINAL_TYPE (InfLeaseWindow, inf_lease_window, INF, LEASE_WINDOW, AdwWindow)

void inf_lease_window_show (GtkWidget *parent, InfHostModel *model, InfLeaseItem *item);
