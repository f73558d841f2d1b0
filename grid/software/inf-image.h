#pragma once

#include "common/inf-copy.h"
#include "grid/software/inf-software.h"

/* Container images on the submitter. All functions block and are thread-safe. */

/**
 * InfUnpackedImage:
 * @key: the name of its directory
 * @path: the archive that it was unpacked from
 * @size_bytes: its disk space
 * @is_in_use: whether it is pinned
 */
typedef struct
{
  char *key;
  char *path;
  guint n_files;
  guint64 size_bytes;
  gint64 used_unix_us;
  gboolean is_in_use;
} InfUnpackedImage;

InfSoftware *inf_image_read (const char *path, const char *cache_dir, InfCopy *copy,
                             GError **error);
GPtrArray *inf_image_cache_list (const char *cache_dir);
guint64 inf_image_cache_clear (const char *cache_dir);
