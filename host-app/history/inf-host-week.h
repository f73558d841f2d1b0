#pragma once

#include "libinfinity/client/inf-service.h"

#include <gtk/gtk.h>

#define INF_TYPE_HOST_WEEK (inf_host_week_get_type ())

G_DECLARE_FINAL_TYPE (InfHostWeek, inf_host_week, INF, HOST_WEEK, GtkBox)

void inf_host_week_set_service (InfHostWeek *self, InfService *service);
