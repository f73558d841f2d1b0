#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/identity/inf-peer-id.h"
#include "grid/lease/inf-pack-request.h"

#include <gio/gio.h>

#define INF_TYPE_TREE_UPLOAD (inf_tree_upload_get_type ())
G_DECLARE_FINAL_TYPE (InfTreeUpload, inf_tree_upload, INF, TREE_UPLOAD, GObject)

/**
 * InfTreeUpload:
 *
 * Builds the packs that a job's hosts request while the job is staging. Packs are
 * objects in the store, and are removed when the upload is finalized.
 *
 * Signals:
 * `failed` (GError *error): this node cannot provide the files, for example because a file has
 * changed. Emitted before the affected requests fail
 */

InfTreeUpload *inf_tree_upload_new (const InfPackFiles *files, InfCopy *copy);
void inf_tree_upload_add_host (InfTreeUpload *upload, const InfPeerId *host);
const guint8 *inf_tree_upload_get_requested (InfTreeUpload *upload, const InfPeerId *host);

void inf_tree_upload_serve_async (InfTreeUpload *upload, const InfPeerId *host,
                                  const InfPackRequest *request, GAsyncReadyCallback callback,
                                  gpointer user_data);
gboolean inf_tree_upload_serve_finish (GAsyncResult *result, InfObject *ret_reply, GError **error);
void inf_tree_upload_serve (InfTreeUpload *upload, InfRpcCall *call);
