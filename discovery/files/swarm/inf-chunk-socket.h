#pragma once

#include "discovery/files/swarm/inf-chunk-message.h"
#include "discovery/link/inf-splice.h"

/* A socket pair connects an upload or download thread to its `infinity-chunks` channel. The read
 * and write functions block, and return %FALSE once the channel is closed. */

int inf_chunk_socket_open (InfSplice *ret_splice, GError **error);
gboolean inf_chunk_socket_read (int fd, void *ret_data, gsize n_bytes);
gboolean inf_chunk_socket_write (int fd, const void *data, gsize n_bytes);
gboolean inf_chunk_socket_write_head (int fd, InfChunkFrameType type, guint number,
                                      gsize body_bytes);
