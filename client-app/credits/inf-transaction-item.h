#pragma once

#include "libinfinity/inf-item.h"

#define INF_TYPE_TRANSACTION_ITEM (inf_transaction_item_get_type ())
G_DECLARE_FINAL_TYPE (InfTransactionItem, inf_transaction_item, INF, TRANSACTION_ITEM, InfItem)

gpointer inf_transaction_item_new (GVariant *info);
