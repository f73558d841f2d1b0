#pragma once

#include "libinfinity/client/inf-keyed-list.h"
#include "widgets/peers/inf-grid-activity.h"
#include "widgets/peers/inf-peer-item.h"

/* A job or transfer between two nodes. Both can be the same node. */
typedef struct
{
  InfActivityKind kind;
  InfPeerItem *from;
  InfPeerItem *to;
} InfPeerLink;

#define INF_TYPE_PEER_LIST (inf_peer_list_get_type ())

G_DECLARE_FINAL_TYPE (InfPeerList, inf_peer_list, INF, PEER_LIST, InfKeyedList)

InfService *inf_peer_list_get_service (InfPeerList *self);
GArray *inf_peer_list_get_links (InfPeerList *self);

void inf_peer_list_follow (InfPeerList *self, InfService *service);
void inf_peer_list_hold (InfPeerList *self);
void inf_peer_list_release (InfPeerList *self);
