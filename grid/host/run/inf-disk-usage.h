#pragma once

#include "grid/lease/inf-lease-prepare.h"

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

InfDiskUsage inf_disk_usage_measure (const char *path, gint64 root_pid, GCancellable *cancellable);
guint64 inf_disk_usage_predict_overhead (const InfLeasePrepare *prepare);
