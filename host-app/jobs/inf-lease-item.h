#pragma once

#include "libinfinity/inf-item.h"

#define INF_TYPE_LEASE_ITEM (inf_lease_item_get_type ())

G_DECLARE_FINAL_TYPE (InfLeaseItem, inf_lease_item, INF, LEASE_ITEM, InfItem)

gpointer inf_lease_item_new (GVariant *lease);
