#pragma once

#include "common/inf-copy.h"
#include "grid/cache/inf-file-cache.h"

/* Reads and writes the files of the cache. All functions block. */

/**
 * InfFreeSpace:
 *
 * The space that a cache may still take from a disk without using the node's reserve. The values
 * are negative if the reserve is already in use.
 */
typedef struct
{
  gint64 n_bytes;
  gint64 n_inodes;
} InfFreeSpace;

InfFreeSpace inf_free_space_measure (const char *dir);
guint64 inf_content_file_get_disk_bytes (guint64 size_bytes);

gboolean inf_content_file_read_fd (void *buffer, gsize size_bytes, gpointer fd, GError **error);
gboolean inf_content_file_copy (InfSoftwareReadFunc read, gpointer data, int to_fd,
                                guint64 size_bytes, guint8 *ret_sha256, InfCopy *copy,
                                GError **error);
char *inf_content_file_write (InfStore *store, InfTreeEntry *file, InfSoftwareReadFunc read,
                              gpointer data, InfCopy *copy, GError **error);
gboolean inf_content_file_set_error (GError **error, int code);
