#pragma once

#include "client-app/inf-client-model.h"

#include <adwaita.h>

GtkWidget *inf_client_settings_show (GtkWindow *parent, InfClientModel *model, GSettings *settings);
