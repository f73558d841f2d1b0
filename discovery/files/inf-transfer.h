#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/identity/inf-peer-id.h"
#include "libinfinity/views/inf-file-view.h"

/**
 * InfTransfer:
 * @id: unique within this run of the node
 * @name: the file name, or "" while unknown
 * @size_bytes: the file size, or 0 while unknown
 * @rate: current bytes per second
 * @n_sources: the number of peers that are sending
 * @from: the name of the peer that sends the most, or ""
 * @from_id: that peer, if @from is set
 * @message: (nullable): the reason for a failure
 * @to: (nullable): a path to which the file is also saved
 * @ended_unix_us: when the transfer ended, or 0 while it is active
 *
 * A download of one file. Only its #InfTransferQueue may modify it.
 */
typedef struct
{
  guint id;
  InfObjectId object;
  char *name;
  guint64 size_bytes;
  guint64 got_bytes;
  guint64 rate;
  guint n_sources;
  char *from;
  InfPeerId from_id;
  InfTransferState state;
  char *message;
  char *to;
  gint64 started_unix_us;
  gint64 ended_unix_us;
} InfTransfer;

/**
 * InfTransferPeer:
 * @name: the peer's display name
 */
typedef struct
{
  InfPeerId id;
  char *name;
} InfTransferPeer;

InfTransferPeer *inf_transfer_peer_new (const InfPeerId *id, const char *name);
void inf_transfer_peer_free (InfTransferPeer *peer);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTransferPeer, inf_transfer_peer_free)
