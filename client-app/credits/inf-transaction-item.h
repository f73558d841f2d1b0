#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/views/inf-credits-view.h"

#define INF_TYPE_TRANSACTION_ITEM (inf_transaction_item_get_type ())
G_DECLARE_FINAL_TYPE (InfTransactionItem, inf_transaction_item, INF, TRANSACTION_ITEM, InfItem)

/* One row of `Credits1.History`: a submitted job, a hosted job or the welcome grant. */
struct _InfTransactionItem
{
  InfItem parent_instance;

  InfTransactionView view;

  char *title;
  char *amount_text;
  char **amount_classes;
  char *balance_text;
  char *search_text;
};

gpointer inf_transaction_item_new (GVariant *info);
