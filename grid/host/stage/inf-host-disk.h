#pragma once

#include "grid/host/inf-host-lease.h"

#define INF_TYPE_HOST_DISK (inf_host_disk_get_type ())
G_DECLARE_FINAL_TYPE (InfHostDisk, inf_host_disk, INF, HOST_DISK, GObject)

/* Divides the owner's disk limit among the standby's copies, the leases, the software cache and the
 * cached inputs. Submitters are identified by the ids of their tenants. */

InfHostDisk *inf_host_disk_new (InfJobContext *context, GPtrArray *leases);
void inf_host_disk_set_limit (InfHostDisk *disk, guint64 limit_bytes);
guint64 inf_host_disk_get_limit (InfHostDisk *disk);
void inf_host_disk_set_held_bytes (InfHostDisk *disk, guint64 size_bytes);
guint64 inf_host_disk_get_job_limit (InfHostDisk *disk);
gboolean inf_host_disk_reclaim (InfHostDisk *disk, InfHostLease *requester);
gboolean inf_host_disk_shrink (InfHostDisk *disk);
guint inf_host_disk_count_submitters (InfHostDisk *disk, const InfPeerId *newcomer);
gboolean inf_host_disk_make_space (InfHostDisk *disk, InfHostLease *lease, guint64 needed_bytes,
                                   GError **error);
guint64 inf_host_disk_get_software_space (GObject *disk);
gboolean inf_host_disk_trim_software (InfHostDisk *disk, guint64 space_bytes);
