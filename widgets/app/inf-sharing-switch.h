#pragma once

#include "libinfinity/client/inf-service.h"

#include <gtk/gtk.h>

void inf_sharing_switch_bind (GtkSwitch *toggle, InfService *service);
