#pragma once

#include "grid/host/stage/inf-host-disk.h"

/* Measures the leases' disk usage, and stops jobs that exceed the owner's limit or fill the disk.
 */
typedef struct _InfDiskWatch InfDiskWatch;

InfDiskWatch *inf_disk_watch_new (InfJobContext *context, InfHostDisk *disk);
void inf_disk_watch_free (InfDiskWatch *watch);
void inf_disk_watch_note_lease (InfDiskWatch *watch, InfHostLease *lease);
