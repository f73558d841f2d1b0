#pragma once

#include "libinfinity/inf-item.h"

#define INF_TYPE_REQUEST_ITEM (inf_request_item_get_type ())

G_DECLARE_FINAL_TYPE (InfRequestItem, inf_request_item, INF, REQUEST_ITEM, InfItem)

gpointer inf_request_item_new (GVariant *request);
