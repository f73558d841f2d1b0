#pragma once

#include "common/inf-traffic.h"
#include "discovery/files/inf-store.h"
#include "discovery/files/swarm/inf-chunk-message.h"
#include "discovery/link/inf-links.h"

/**
 * InfChunkUpload:
 *
 * A channel to a peer that downloads chunks of an object from this node. A thread serves it.
 */
typedef struct _InfChunkUpload InfChunkUpload;

/**
 * InfChunkUploadSpec:
 * @object: a chunked object
 * @store: has the complete object if @partial_fd is -1
 * @partial_fd: (transfer none): the partial file, if this node is still downloading the object
 * @obeys_monthly_limit: whether to stop when the monthly limit is reached
 * @changed: called in the main context when the peer joins or the upload ends, until the upload is
 *   closed
 */
typedef struct
{
  InfObject object;
  InfStore *store;
  int partial_fd;
  InfTraffic *traffic;
  gboolean obeys_monthly_limit;
  void (*changed) (gboolean is_finished, gpointer user_data);
  gpointer user_data;
} InfChunkUploadSpec;

InfChunkUpload *inf_chunk_upload_accept (InfLinkIncoming *incoming, const InfChunkUploadSpec *spec,
                                         GError **error);
void inf_chunk_upload_close (InfChunkUpload *upload);

void inf_chunk_upload_send_have (InfChunkUpload *upload, guint index);
void inf_chunk_upload_send_assignment (InfChunkUpload *upload,
                                       const InfSwarmAssignment *assignment);
gint64 inf_chunk_upload_get_active_us (InfChunkUpload *upload);
guint64 inf_chunk_upload_get_sent_bytes (InfChunkUpload *upload);
