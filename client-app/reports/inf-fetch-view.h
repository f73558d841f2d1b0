#pragma once

#include "client-app/reports/inf-fetch-tally.h"

#include <gtk/gtk.h>

GtkWidget *inf_fetch_view_new (const InfFetchTally *tally);
