#pragma once

#include "libinfinity/inf-item.h"

#define INF_TYPE_FILE_ITEM (inf_file_item_get_type ())
G_DECLARE_FINAL_TYPE (InfFileItem, inf_file_item, INF, FILE_ITEM, InfItem)

gpointer inf_file_item_new (GVariant *info);

gboolean inf_file_item_is_local (InfFileItem *self);
gboolean inf_file_item_matches (InfFileItem *self, const char *folded);
