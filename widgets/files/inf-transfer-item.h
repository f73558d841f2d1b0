#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/views/inf-file-view.h"

typedef enum
{
  INF_TRANSFER_KIND_DOWNLOAD,
  INF_TRANSFER_KIND_SEND,
  INF_TRANSFER_KIND_ADD,
  INF_TRANSFER_KIND_SAVE,
} InfTransferKind;

#define INF_TYPE_TRANSFER_ITEM (inf_transfer_item_get_type ())
G_DECLARE_FINAL_TYPE (InfTransferItem, inf_transfer_item, INF, TRANSFER_ITEM, InfItem)

/**
 * InfTransferItem:
 *
 * A download of Files1, or an operation that this app started. A running operation has the state
 * "fetching". Its `from` is the other node, and its `received` is the amount copied or sent.
 */
struct _InfTransferItem
{
  InfItem parent_instance;

  InfTransferView view;
  InfTransferKind kind;
  gboolean is_sent; /* the file has been copied and offered to the peer */

  gboolean has_ended;
  char *title;
  char *icon_name;
  char *status;
  double fraction;
  gboolean is_offer;
  gboolean is_waiting;
  gboolean is_running;
  gboolean is_saved;
  const char *target;
};

gpointer inf_transfer_item_new (GVariant *info);
