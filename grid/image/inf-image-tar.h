#pragma once

#include "grid/cache/inf-content-file.h"
#include "grid/cache/inf-file-cache-private.h"
#include "grid/image/inf-image-tree.h"

/**
 * InfImageUnpacker:
 * @entry: receives each file
 * @copy: (nullable): advances by the bytes that are read from archives
 * @max_bytes: the limit for each of @stream_bytes and @file_bytes
 * @stream_bytes: the size of all tar archives so far, after decompression
 * @file_bytes: the size of all files so far, including their holes
 *
 * The state that the archives of one image share.
 */
typedef struct
{
  InfFileCache *cache;
  InfCacheEntry *entry;
  InfCopy *copy;
  guint64 max_bytes;
  guint64 stream_bytes;
  guint64 file_bytes;
} InfImageUnpacker;

gboolean inf_image_unpack_tar (InfImageUnpacker *unpacker, int fd, InfImageTree *tree,
                               gboolean is_layer, guint8 *ret_sha256, GError **error);
char *inf_image_unpacker_dup_path (const InfImageUnpacker *unpacker, const InfTreeEntry *file);
gboolean inf_image_unpacker_store (InfImageUnpacker *unpacker, InfTreeEntry *file,
                                   InfSoftwareReadFunc read_data, gpointer user_data,
                                   GError **error);
