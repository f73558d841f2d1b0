#pragma once

#include "libinfinity/client/inf-service.h"

#include <gtk/gtk.h>

void inf_send_file_choose (GtkWidget *parent, InfService *service, const char *peer_id,
                           const char *peer_name);
