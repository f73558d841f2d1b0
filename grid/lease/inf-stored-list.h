#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/job/inf-file-list.h"

/* Lists of files that no message has room for: objects, fetched like any other. These block. */

gboolean inf_stored_list_put (InfStore *store, InfStorePins *pins, InfFileList *list,
                              InfJobObject *ret_object, GError **error);
InfFileList *inf_stored_list_get (InfStore *store, const InfJobObject *object, GError **error);
