#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/files/inf-traffic.h"
#include "discovery/link/inf-links.h"

/**
 * InfFileServer:
 *
 * Serves objects from the store to authorized peers, acts as the tracker for the leechers of each
 * large object, and serves the chunks of objects that this node is still downloading. Use it only
 * from the main context.
 */
typedef struct _InfFileServer InfFileServer;

/* Returns whether every member may fetch an object. Other objects need inf_store_pins_grant(). */
typedef gboolean (*InfFileIsShared) (const InfObjectId *id, gpointer user_data);

/**
 * InfPartialOffer:
 * @object: an object that this node is downloading
 * @ticket: the token that leechers must present
 * @seeder: the peer that supplied the chunk list
 * @fd: the partial file
 * @is_present: one byte per chunk, nonzero if the chunk is present
 */
typedef struct
{
  InfObject object;
  InfObjectId ticket;
  InfPeerId seeder;
  int fd;
  const guint8 *is_present;
} InfPartialOffer;

InfFileServer *inf_file_server_new (InfLinks *links, InfStore *store, InfTraffic *traffic,
                                    InfFileIsShared is_shared, gpointer user_data);
void inf_file_server_free (InfFileServer *server);

void inf_file_server_offer (InfFileServer *server, const InfPartialOffer *offer);
void inf_file_server_announce (InfFileServer *server, const InfPartialOffer *offer, guint index);
void inf_file_server_withdraw (InfFileServer *server, const InfPartialOffer *offer,
                               gboolean is_complete);

gboolean inf_file_server_admits (InfFileServer *server, const InfPeerId *peer_id,
                                 const InfObjectId *id);
gint64 inf_file_server_get_served_us (InfFileServer *server, const InfPeerId *peer_id);
