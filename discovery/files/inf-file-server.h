#pragma once

#include "common/inf-traffic.h"
#include "discovery/files/inf-store.h"
#include "discovery/link/inf-links.h"

/**
 * InfFileServer:
 *
 * Serves objects (files identified by their hash) from the local store to authorized peers. For a
 * large object it also acts like a BitTorrent tracker, and tells the downloading peers (leechers)
 * about each other. It serves the chunks of objects that this node is still downloading, too. Use
 * it only from the main context.
 */
typedef struct _InfFileServer InfFileServer;

/* Returns whether every node of the grid may download an object. Any other object is served only
 * to peers that were given access with inf_store_pins_grant(). */
typedef gboolean (*InfFileIsShared) (const InfObjectId *id, gpointer user_data);

/**
 * InfPartialOffer:
 * @object: an object that this node is still downloading
 * @ticket: the token that other downloading peers must present to get chunks
 * @seeder: the peer that has the whole object and supplied the list of chunk hashes
 * @fd: the partially downloaded file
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

typedef void (*InfUploadStarted) (gpointer user_data);

InfFileServer *inf_file_server_new (InfLinks *links, InfStore *store, InfTraffic *traffic,
                                    InfFileIsShared is_shared, gpointer user_data,
                                    InfUploadStarted started, gpointer started_data);
void inf_file_server_free (InfFileServer *server);

void inf_file_server_offer (InfFileServer *server, const InfPartialOffer *offer);
void inf_file_server_announce (InfFileServer *server, const InfPartialOffer *offer, guint index);
void inf_file_server_withdraw (InfFileServer *server, const InfPartialOffer *offer,
                               gboolean is_complete);

gboolean inf_file_server_admits (InfFileServer *server, const InfPeerId *peer_id,
                                 const InfObjectId *id);
gint64 inf_file_server_get_served_us (InfFileServer *server, const InfPeerId *peer_id);
guint64 inf_file_server_get_sent_bytes (InfFileServer *server, const InfPeerId *peer_id,
                                        const InfObjectId *id);
