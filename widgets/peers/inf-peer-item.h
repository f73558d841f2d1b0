#pragma once

#include "libinfinity/inf-item.h"

#define INF_TYPE_PEER_ITEM (inf_peer_item_get_type ())

/**
 * InfPeerItem:
 *
 * A peer of Node1, with the texts that the apps show about it. inf-peer-item.c lists the fields.
 */
G_DECLARE_FINAL_TYPE (InfPeerItem, inf_peer_item, INF, PEER_ITEM, InfItem)

InfPeerItem *inf_peer_item_new (GVariant *peer);
