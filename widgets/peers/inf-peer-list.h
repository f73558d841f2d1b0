#pragma once

#include "libinfinity/inf-service.h"
#include "libinfinity/inf-keyed-list.h"
#include "widgets/peers/inf-peer-item.h"

#include <gio/gio.h>

#define INF_TYPE_PEER_LIST (inf_peer_list_get_type ())

G_DECLARE_FINAL_TYPE (InfPeerList, inf_peer_list, INF, PEER_LIST, InfKeyedList)

InfPeerList *inf_peer_list_new (void);

InfPeerItem *inf_peer_list_find (InfPeerList *self, const char *id);
InfPeerItem *inf_peer_list_get_self (InfPeerList *self);
gboolean inf_peer_list_is_loaded (InfPeerList *self);
const char *inf_peer_list_get_error (InfPeerList *self);

void inf_peer_list_follow (InfPeerList *self, InfService *service);
void inf_peer_list_set_watched (InfPeerList *self, gboolean is_watched);
void inf_peer_list_replace (InfPeerList *self, GVariant *peers);
void inf_peer_list_update (InfPeerList *self, const char *id, GVariant *changes);
