#pragma once

#include "client-app/reports/inf-ping-matrix.h"

#include <gtk/gtk.h>

GtkWidget *inf_ping_view_new (const InfPingMatrix *matrix);
