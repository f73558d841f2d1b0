#pragma once

#include "client-app/reports/inf-fetch-tally.h"

#include <gtk/gtk.h>

G_BEGIN_DECLS

GtkWidget *inf_fetch_view_new (const InfFetchTally *tally);

G_END_DECLS
