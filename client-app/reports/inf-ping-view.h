#pragma once

#include "client-app/reports/inf-ping-matrix.h"

#include <gtk/gtk.h>

G_BEGIN_DECLS

GtkWidget *inf_ping_view_new (const InfPingMatrix *matrix);

G_END_DECLS
