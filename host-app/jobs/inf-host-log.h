#pragma once

#include "host-app/jobs/inf-lease-item.h"
#include "libinfinity/client/inf-service.h"

#include <adwaita.h>

#define INF_TYPE_HOST_LOG (inf_host_log_get_type ())

G_DECLARE_FINAL_TYPE (InfHostLog, inf_host_log, INF, HOST_LOG, AdwBin)

GtkWidget *inf_host_log_new (InfService *service, InfLeaseItem *item);
