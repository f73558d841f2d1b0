#pragma once

#include "discovery/files/swarm/inf-chunk-message.h"
#include "discovery/link/inf-splice.h"

/* The thread's end of an `infinity-chunks` channel. Calls block, and return %FALSE once the
 * channel is closed. */

int inf_chunk_socket_open (InfSplice *ret_splice, GError **error);
gboolean inf_chunk_socket_read (int fd, void *ret_data, gsize n_bytes);
gboolean inf_chunk_socket_write (int fd, const void *data, gsize n_bytes);
gboolean inf_chunk_socket_write_head (int fd, InfChunkFrameType type, guint number,
                                      gsize body_bytes);
