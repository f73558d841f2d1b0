#pragma once

#include "discovery/files/inf-fetch-progress.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-file-server.h"

#include <gio/gio.h>

#define INF_TYPE_FILES (inf_files_get_type ())
G_DECLARE_FINAL_TYPE (InfFiles, inf_files, INF, FILES, GObject)

/**
 * InfFiles:
 *
 * Transfers objects (files identified by their hash) between peers: small objects in packs
 * (inf-pack-download.h) and large ones in chunks (swarm/). It also owns the server that handles
 * requests from peers (inf-file-server.h).
 */

/**
 * InfFilesProgressFunc:
 *
 * Called twice per second during the transfer, and once when the transfer completes.
 */
typedef void (*InfFilesProgressFunc) (const InfFetchProgress *progress, gpointer user_data);

/**
 * InfFilesConfig:
 * @traffic: (nullable): the owner's bandwidth limits
 * @is_shared: (nullable): decides which objects every node may download; %NULL shares every object.
 *   It is called until the peer connections are stopped.
 * @is_alive: (nullable): returns whether an id belongs to another node that is online.
 *   Without this function, the node downloads only from peers that have the whole object (seeders).
 * @destroy: (nullable): frees @is_alive_data
 */
typedef struct
{
  InfTraffic *traffic;
  InfFileIsShared is_shared;
  gpointer is_shared_data;
  gboolean (*is_alive) (const InfPeerId *peer_id, gpointer user_data);
  gpointer is_alive_data;
  GDestroyNotify destroy;
} InfFilesConfig;

InfFiles *inf_files_new (InfLinks *links, InfStore *store, const InfFilesConfig *config);
InfFiles *inf_files_ref_for_peer (InfFiles *files, const InfPeerId *peer);

guint inf_files_fetch_async (InfFiles *files, const InfPeerId *source, const InfObject *objects,
                             guint n_objects, GCancellable *cancellable,
                             InfFilesProgressFunc progress, gpointer progress_data,
                             GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_files_fetch_finish (InfFiles *files, GAsyncResult *result, GError **error);
void inf_files_add_source (InfFiles *files, guint fetch, const InfPeerId *source);
void inf_files_make_resumable (InfFiles *files, guint fetch);

InfTraffic *inf_files_get_traffic (InfFiles *files);
gint64 inf_files_get_served_us (InfFiles *files, const InfPeerId *peer_id);
guint64 inf_files_get_sent_bytes (InfFiles *files, const InfPeerId *peer_id, const InfObjectId *id);
