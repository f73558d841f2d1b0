#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/software/inf-manifest.h"
#include "libinfinity/spec/inf-file-list.h"

/* A file list that is too large for a message is stored and transferred as an object. These
 * functions block. */

gboolean inf_stored_bytes_put (InfStore *store, InfStorePins *pins, GBytes *bytes,
                               InfObject *ret_object, GError **error);
GBytes *inf_stored_bytes_get (InfStore *store, const InfObject *object, GError **error);

gboolean inf_stored_list_put (InfStore *store, InfStorePins *pins, InfFileList *list,
                              InfObject *ret_object, GError **error);
InfFileList *inf_stored_list_get (InfStore *store, const InfObject *object, GError **error);

gboolean inf_stored_manifest_put (InfStore *store, InfStorePins *pins, const InfManifest *manifest,
                                  InfObject *ret_object, GError **error);
InfManifest *inf_stored_manifest_get (InfStore *store, const InfObject *object, GError **error);

void inf_stored_tree_pin (InfStorePins *pins, const InfTree *tree);
