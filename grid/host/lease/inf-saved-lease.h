#pragma once

#include "grid/inf-job-context.h"
#include "grid/lease/inf-lease-protocol.h"

/**
 * InfSavedLease:
 * @lease_bytes: the signed lease
 * @prepare_bytes: the `lease.prepare` request
 * @ended_unix_us: 0 while the lease is running
 * @served_ms: the billed time
 * @end_cause: (nullable): why this host ended the lease
 * @fault: the other host whose failure led to @end_cause, if any
 * @is_end_confirmed: see #InfLeaseOutputs
 * @discarded: the files that were lost with the sandbox's temporary directory
 * @has_standby: whether the payer is the standby of @principal; see #InfTenant
 * @lease: @lease_bytes, decoded
 * @prepare: @prepare_bytes, decoded
 * @is_interrupted: whether the host went down before the job had ended and its files were on disk
 * @is_synced: whether the job's files are known to be on disk
 *
 * The state of a paid lease, which its directory holds for the next start of infinityd. The last
 * four members are set only by inf_saved_lease_read().
 */
typedef struct
{
  InfGridId grid_id;
  char *boot_id;
  GBytes *lease_bytes;
  GBytes *prepare_bytes;
  char *submitter_name;
  char *array_id;
  gint64 since_unix_us;
  gint64 ended_unix_us;
  guint64 served_ms;
  InfCause *end_cause;
  InfHostFault fault;
  gboolean is_over_disk_limit;
  gboolean is_end_confirmed;
  InfNetworkUse network;
  char **discarded;
  InfResourceUse resources;
  GBytes *lookups; /* nullable */
  gboolean has_standby;
  InfPeerId principal;

  InfLease *lease;
  InfLeasePrepare *prepare;
  gboolean is_interrupted;
  gboolean is_synced;
} InfSavedLease;

gboolean inf_saved_lease_write (InfJobContext *context, const char *dir, const InfSavedLease *lease,
                                GError **error);
InfSavedLease *inf_saved_lease_read (InfJobContext *context, const char *dir, GError **error);
void inf_saved_lease_sync_async (const char *dir, GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_saved_lease_sync_finish (GAsyncResult *result, GError **error);
void inf_saved_lease_forget (const char *dir);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSavedLease, inf_record_unref)
