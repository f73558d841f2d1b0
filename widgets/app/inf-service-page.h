#pragma once

#include "libinfinity/client/inf-service.h"

#include <adwaita.h>

#define INF_TYPE_SERVICE_PAGE (inf_service_page_get_type ())

G_DECLARE_FINAL_TYPE (InfServicePage, inf_service_page, INF, SERVICE_PAGE, AdwBin)

void inf_service_page_set_service (InfServicePage *self, InfService *service);
