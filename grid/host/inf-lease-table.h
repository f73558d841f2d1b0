#pragma once

#include "grid/host/lease/inf-deleted-leases.h"
#include "grid/host/run/inf-disk-watch.h"

#define INF_TYPE_LEASE_TABLE (inf_lease_table_get_type ())
G_DECLARE_FINAL_TYPE (InfLeaseTable, inf_lease_table, INF, LEASE_TABLE, GObject)

/**
 * InfLeaseTable:
 *
 * Owns a host's leases until they are closed, and accounts for their time and disk space.
 *
 * Signals:
 * `lease-changed` (InfHostLease *lease)
 * `capacity-changed`: slots were taken or released
 * `removed`: closed leases were removed
 * `sandbox-failed`: the sandbox of a lease could not start
 */
struct _InfLeaseTable
{
  GObject parent;

  GPtrArray *all; /* of InfHostLease, in the order in which they were added; read-only */
  InfQuotas *quotas;
  InfHostDisk *disk;
  InfDeletedLeases *deleted;

  /*< private >*/
  InfJobContext *context;
  InfDiskWatch *disk_watch;
  guint charge_timer; /* runs while there are leases */
  gboolean is_removal_pending;
};

InfLeaseTable *inf_lease_table_new (InfJobContext *context);
gboolean inf_lease_table_delete_saved (const char *local_dir, GError **error);
gboolean inf_lease_table_make_room (InfLeaseTable *table, const InfPeerId *tenant_id, guint slots);
void inf_lease_table_add (InfLeaseTable *table, InfHostLease *lease);
void inf_lease_table_release_unused (InfLeaseTable *table, const InfPeerId *payer,
                                     const guint8 *job_id);
InfHostLease *inf_lease_table_lookup (InfLeaseTable *table, const guint8 *lease_id);
InfHostLease *inf_lease_table_find_for (InfLeaseTable *table, InfRpcCall *call,
                                        const guint8 *lease_id);
InfHostLease *inf_lease_table_find_to_read (InfLeaseTable *table, InfRpcCall *call,
                                            const guint8 *lease_id);
gboolean inf_lease_table_admit (InfLeaseTable *table, const InfLeaseTicket *ticket);
GPtrArray *inf_lease_table_list (InfLeaseTable *table);
guint inf_lease_table_count_active (InfLeaseTable *table);
gboolean inf_lease_table_has (InfLeaseTable *table, gboolean (*matches) (InfHostLease *));
gboolean inf_lease_table_is_idle (InfLeaseTable *table);
void inf_lease_table_withdraw_async (InfLeaseTable *table, GPtrArray *chosen, InfCauseCode code,
                                     guint notice_s, GAsyncReadyCallback callback,
                                     gpointer user_data);
