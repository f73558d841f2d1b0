#pragma once

#include "grid/host/inf-host-service.h"

#include <glib.h>

/**
 * InfDiskWatch:
 *
 * Ends the largest job when all jobs together exceed the owner's disk limit.
 */
typedef struct _InfDiskWatch InfDiskWatch;

InfDiskWatch *inf_disk_watch_new (InfHostService *host, InfSoftwareCache *cache);
void inf_disk_watch_free (InfDiskWatch *watch);
void inf_disk_watch_set_limit (InfDiskWatch *watch, guint64 limit_bytes);

guint64 inf_disk_usage_of (const char *path);
