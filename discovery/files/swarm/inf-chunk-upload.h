#pragma once

#include "discovery/files/inf-traffic.h"
#include "discovery/files/swarm/inf-chunk-message.h"
#include "discovery/link/inf-links.h"

/**
 * InfChunkUpload:
 *
 * A channel to one who fetches chunks of an object from this node. A thread answers it.
 */
typedef struct _InfChunkUpload InfChunkUpload;

/**
 * InfChunkUploadSpec:
 * @object: a chunked object
 * @store: has all of it, where @partial_fd is -1
 * @partial_fd: (transfer none): the file of what is still being fetched
 * @traffic: the owner's limits
 * @ends_with_month: whether it is cut off when the month's bytes are used up
 * @changed: in the main context, until it is closed: the fetcher has joined, or it is over
 * @user_data: for @changed
 */
typedef struct
{
  InfObject object;
  InfStore *store;
  int partial_fd;
  InfTraffic *traffic;
  gboolean ends_with_month;
  void (*changed) (gboolean is_over, gpointer user_data);
  gpointer user_data;
} InfChunkUploadSpec;

InfChunkUpload *inf_chunk_upload_accept (InfLinkIncoming *incoming, const InfChunkUploadSpec *spec,
                                         GError **error);
void inf_chunk_upload_close (InfChunkUpload *upload);

void inf_chunk_upload_tell_have (InfChunkUpload *upload, guint index);
void inf_chunk_upload_tell_seat (InfChunkUpload *upload, const InfSeat *seat);
gint64 inf_chunk_upload_get_moved_us (InfChunkUpload *upload);
