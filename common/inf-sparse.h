#pragma once

#include "common/inf-copy.h"
#include "common/inf-sha256.h"

/* Helpers for sparse files, which preserve holes so that copies use no extra disk space. */

guint64 inf_sparse_count_data (int fd);
gboolean inf_sparse_write (int fd, const guint8 *data, gsize n_bytes, guint64 offset,
                           GError **error);
gboolean inf_sparse_copy (int from_fd, int to_fd, guint64 max_bytes, InfCopy *copy,
                          guint8 ret_sha256[INF_SHA256_SIZE_BYTES], guint64 *ret_size_bytes,
                          GError **error);
gboolean inf_sparse_copy_hashing (int from_fd, int to_fd, guint64 max_bytes, InfCopy *copy,
                                  InfSha256 *hash, guint64 *ret_size_bytes, GError **error);
