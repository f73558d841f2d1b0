#pragma once

#include <gio/gio.h>

/**
 * InfDiskUsage:
 * @size_bytes: the allocated size; every file and directory counts as at least 4 KiB
 * @is_incomplete: the job may hold more files, which cannot be measured
 */
typedef struct
{
  guint64 size_bytes;
  gboolean is_incomplete;
} InfDiskUsage;

InfDiskUsage inf_disk_usage_measure (const char *path, dev_t overlay_device, gint64 root_pid,
                                     GCancellable *cancellable);
