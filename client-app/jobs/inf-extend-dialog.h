#pragma once

#include "client-app/inf-client-model.h"

#include <gtk/gtk.h>

void inf_extend_dialog_show (GtkWindow *parent, InfClientModel *model, InfJobItem *job);
