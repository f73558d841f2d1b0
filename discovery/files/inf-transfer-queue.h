#pragma once

#include "discovery/files/inf-files.h"
#include "discovery/files/inf-owner-files.h"
#include "discovery/files/inf-transfer.h"

/**
 * InfTransferQueuePeers:
 *
 * Returns: (transfer full) (element-type InfTransferPeer): the peers that are currently reachable
 */
typedef GPtrArray *(*InfTransferQueuePeers) (gpointer user_data);

#define INF_TYPE_TRANSFER_QUEUE (inf_transfer_queue_get_type ())
G_DECLARE_FINAL_TYPE (InfTransferQueue, inf_transfer_queue, INF, TRANSFER_QUEUE, GObject)

/**
 * InfTransferQueue:
 *
 * Downloads files by hash: it queries peers and fetches from those that have the file. It also
 * replies to their queries. Downloaded files are added to the owner's files, except for files that
 * a peer offered privately.
 *
 * Signals:
 *
 * `changed` (const InfTransfer *): a transfer started, progressed or ended
 *
 * `arrived` (const InfObjectId *): a file was added to the owner's files
 */

InfTransferQueue *inf_transfer_queue_new (InfStore *store, InfOwnerFiles *owner_files);

void inf_transfer_queue_open (InfTransferQueue *transfers, InfLinks *links, InfFiles *files,
                              InfTransferQueuePeers peers, gpointer user_data);
void inf_transfer_queue_close (InfTransferQueue *transfers, const char *reason);

const InfTransfer *inf_transfer_queue_begin (InfTransferQueue *transfers, const InfObjectId *object,
                                             const char *name, const char *to, GError **error);
guint inf_transfer_queue_begin_for_client (InfTransferQueue *transfers, const InfObjectId *object,
                                           GAsyncReadyCallback callback, gpointer user_data,
                                           GError **error);
void inf_transfer_queue_suggest (InfTransferQueue *transfers, guint id, InfTransferPeer *peer);
gboolean inf_transfer_queue_accept (InfTransferQueue *transfers, guint id, const char *to,
                                    GError **error);
gboolean inf_transfer_queue_cancel (InfTransferQueue *transfers, guint id, GError **error);
GPtrArray *inf_transfer_queue_list (InfTransferQueue *transfers);
