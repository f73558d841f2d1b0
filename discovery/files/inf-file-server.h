#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/files/inf-traffic.h"
#include "discovery/link/inf-links.h"

/**
 * InfFileServer:
 *
 * Gives peers what they may have of the store, seats those who fetch one large object together, and
 * passes on the chunks of what this node is still fetching. Belongs to the main context.
 */
typedef struct _InfFileServer InfFileServer;

/* Whether every member may fetch an object. Others go to whom inf_store_pins_grant() names. */
typedef gboolean (*InfFileIsShared) (const InfObjectId *id, gpointer user_data);

/**
 * InfPartialOffer:
 * @object: what this node is fetching
 * @ticket: what fellows show for it
 * @holder: whose chunk list it goes by
 * @fd: its file
 * @is_here: a byte for each chunk, not 0 where it is here
 */
typedef struct
{
  InfObject object;
  InfObjectId ticket;
  InfPeerId holder;
  int fd;
  const guint8 *is_here;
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
