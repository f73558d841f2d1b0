#pragma once

#include "discovery/files/inf-fetch-plan.h"
#include "discovery/files/inf-file-server.h"

#include <gio/gio.h>

#define INF_TYPE_FILES (inf_files_get_type ())
G_DECLARE_FINAL_TYPE (InfFiles, inf_files, INF, FILES, GObject)

/**
 * InfFiles:
 *
 * Moves objects between peers, for whoever needs them: small ones many at a time
 * (inf-fetch-plan.h), large ones in chunks (swarm/). Gives others what they may have
 * (inf-file-server.h).
 */

/**
 * InfFilesProgressFunc:
 * @movement: how far it is
 *
 * Called every half a second as long as the transfer is neither complete nor given up, and once
 * when it is complete.
 */
typedef void (*InfFilesProgressFunc) (const InfMovement *movement, gpointer user_data);

/**
 * InfFilesOwner:
 * @traffic: the owner's limits; %NULL: none
 * @is_shared: asked until the links are stopped; %NULL: everything is
 * @is_shared_data: for that
 * @locate: gives (transfer full) (nullable) where a member is; %NULL: there are no fellows
 * @locate_data: for @locate
 * @destroy: (nullable): for @locate_data
 */
typedef struct
{
  InfTraffic *traffic;
  InfFileIsShared is_shared;
  gpointer is_shared_data;
  InfEndpoint *(*locate) (const InfPeerId *peer_id, gpointer user_data);
  gpointer locate_data;
  GDestroyNotify destroy;
} InfFilesOwner;

InfFiles *inf_files_new (InfLinks *links, InfStore *store, const InfFilesOwner *owner);
InfFiles *inf_files_ref_for_peer (InfFiles *files, const InfPeerId *peer);

guint inf_files_fetch_async (InfFiles *files, InfEndpoint *source, const InfObject *objects,
                             guint n_objects, GCancellable *cancellable,
                             InfFilesProgressFunc progress, gpointer progress_data,
                             GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_files_fetch_finish (InfFiles *files, GAsyncResult *result, GError **error);
void inf_files_add_source (InfFiles *files, guint fetch, InfEndpoint *source);
void inf_files_make_resumable (InfFiles *files, guint fetch);

InfTraffic *inf_files_get_traffic (InfFiles *files);
gint64 inf_files_get_served_us (InfFiles *files, const InfPeerId *peer_id);
