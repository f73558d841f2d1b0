#pragma once

#include "discovery/files/inf-store.h"

#include <glib.h>

#define INF_SERVICE_OBJECTS "infinity-objects"
#define INF_KIND_FILE_REQUEST 70

GBytes *inf_file_id_encode (guint8 kind, const InfObjectId *id);
gboolean inf_file_id_decode (guint8 kind, InfObjectId *ret_id, GBytes *bytes, GError **error);

/* Limited by the maximum size of a channel header. */
#define INF_FILE_REQUEST_MAX_OBJECTS 1000

GBytes *inf_file_request_encode (const InfObject *objects, guint n_objects);
GArray *inf_file_request_decode (GBytes *bytes, GError **error);
