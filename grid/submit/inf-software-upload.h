#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/identity/inf-peer-id.h"
#include "grid/lease/inf-software-request.h"

#include <gio/gio.h>

#define INF_TYPE_SOFTWARE_UPLOAD (inf_software_upload_get_type ())
G_DECLARE_FINAL_TYPE (InfSoftwareUpload, inf_software_upload, INF, SOFTWARE_UPLOAD, GObject)

/**
 * InfSoftwareUpload:
 *
 * Builds the packs and proofs that a job's hosts request while the job is staging. Packs are
 * objects in the store, and are removed when the upload is finalized.
 *
 * Signals:
 * `failed` (GError *error): this node cannot provide the software, for example because a file has
 * changed. Emitted before the affected requests fail
 */

InfSoftwareUpload *inf_software_upload_new (InfStore *store, InfSoftware *software, InfCopy *copy);
void inf_software_upload_add_host (InfSoftwareUpload *upload, const InfPeerId *host);

void inf_software_upload_serve_async (InfSoftwareUpload *upload, const InfPeerId *host,
                                      const InfSoftwareRequest *request,
                                      GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_software_upload_serve_finish (GAsyncResult *result, InfObject *ret_reply,
                                           GError **error);
