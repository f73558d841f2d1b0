#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "discovery/link/inf-links.h"

void inf_port_check_serve (InfLinks *links, InfGossip *gossip);

void inf_port_check_async (InfLinks *links, InfGossip *gossip, GAsyncReadyCallback callback,
                           gpointer user_data);
void inf_port_check_from_async (InfLinks *links, const InfPeerInfo *peer,
                                GAsyncReadyCallback callback, gpointer user_data);
char *inf_port_check_finish (GAsyncResult *result, gboolean *ret_is_reached);
