#pragma once

#include "host-app/inf-host-model.h"

#include <adwaita.h>

GtkWidget *inf_host_settings_show (GtkWindow *parent, InfHostModel *model, GSettings *settings);
