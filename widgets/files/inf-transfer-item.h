#pragma once

#include "libinfinity/inf-item.h"

#define INF_TYPE_TRANSFER_ITEM (inf_transfer_item_get_type ())
G_DECLARE_FINAL_TYPE (InfTransferItem, inf_transfer_item, INF, TRANSFER_ITEM, InfItem)

gpointer inf_transfer_item_new (GVariant *info);

gboolean inf_transfer_item_has_state (gpointer item, const char *state);
gboolean inf_transfer_item_has_kind (gpointer item, const char *kind);
