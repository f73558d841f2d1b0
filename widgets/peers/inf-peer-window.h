#pragma once

#include "widgets/peers/inf-peer-list.h"

#include <adwaita.h>

#define INF_TYPE_PEER_WINDOW (inf_peer_window_get_type ())

G_DECLARE_FINAL_TYPE (InfPeerWindow, inf_peer_window, INF, PEER_WINDOW, AdwWindow)

void inf_peer_window_show (GtkWidget *parent, InfPeerList *list, InfPeerItem *peer);
