#pragma once

#include "libinfinity/client/inf-service.h"

#include <adwaita.h>

#define INF_TYPE_ADD_PEER_WINDOW (inf_add_peer_window_get_type ())

G_DECLARE_FINAL_TYPE (InfAddPeerWindow, inf_add_peer_window, INF, ADD_PEER_WINDOW, AdwWindow)

void inf_add_peer_window_show (GtkWindow *parent, InfService *service);
