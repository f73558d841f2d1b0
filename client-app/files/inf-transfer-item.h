#pragma once

#include <glib-object.h>

/**
 * InfTransferDetails:
 * @state: "offered", "searching", "fetching", "done", "failed" or "cancelled"; for a local copy,
 *   "adding" or "saving"
 * @size_bytes: the file's size; 0 while unknown
 * @from: the name of the source node, or "" until one is found
 * @message: the error message of a failed transfer
 * @ended_unix: when the transfer ended, in microseconds; 0 until then
 * @rate: bytes per second, or 0 if unknown
 * @n_sources: the number of nodes currently sending
 *
 * A download as reported by the D-Bus interface Files1, or a local copy.
 */
typedef struct
{
  char *id;
  char *sha256;
  char *name;
  char *from;
  char *state;
  char *message;
  guint64 size_bytes;
  guint64 received_bytes;
  gint64 started_unix;
  gint64 ended_unix;
  guint64 rate;
  guint n_sources;
} InfTransferDetails;

#define INF_TYPE_TRANSFER_ITEM (inf_transfer_item_get_type ())

G_DECLARE_FINAL_TYPE (InfTransferItem, inf_transfer_item, INF, TRANSFER_ITEM, GObject)

InfTransferItem *inf_transfer_item_new (GVariant *transfer);

const InfTransferDetails *inf_transfer_item_get_details (InfTransferItem *self);

void inf_transfer_item_update (InfTransferItem *self, GVariant *transfer);
