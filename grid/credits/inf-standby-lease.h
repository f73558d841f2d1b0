#pragma once

#include "grid/credits/inf-ledger.h"

/* A standby lease is an #InfLease without slots, through which a submitter repays its standby. Its
 * vouchers name an amount instead of a time. These functions change only the ledger, so a message
 * that relies on them must be durable, and the standby must call inf_pair_sync_publish(). */

/**
 * InfStandbyFunds:
 * @prepaid_ucredits: the highest voucher; after the final bill, the amount of that bill
 * @spent_ucredits: what the standby has paid for the submitter's jobs
 * @reserved_ucredits: what it has reserved for those that are not settled
 * @n_open: the number of unsettled leases
 *
 * A lease counts if the `array_id` of its #InfLedgerEscrow is the standby lease's id in base 32.
 */
typedef struct
{
  guint64 prepaid_ucredits;
  guint64 spent_ucredits;
  guint64 reserved_ucredits;
  guint n_open;
} InfStandbyFunds;

/* The standby's side */
InfLease *inf_standby_lease_grant (InfLedger *ledger, const InfGridId *grid,
                                   const InfKeypair *keypair, const InfPublicKey *submitter,
                                   gint64 duration_us, GError **error);
gboolean inf_standby_lease_accept_voucher (InfLedger *ledger, InfLease *lease, GBytes *voucher,
                                           GError **error);
InfStandbyFunds inf_standby_lease_get_funds (InfLedger *ledger, InfLease *lease);
guint64 inf_standby_lease_get_available (InfLedger *ledger, InfLease *lease);
gboolean inf_standby_lease_bill (InfLedger *ledger, InfLease *lease, gboolean is_final,
                                 GError **error);
gboolean inf_standby_lease_replace (InfLedger *ledger, InfLease *old, InfLease *lease,
                                    GError **error);

/* The submitter's side */
gboolean inf_standby_lease_verify (InfLease *lease, const InfGridId *grid, const InfPeerId *standby,
                                   const InfPublicKey *submitter, gint64 duration_us,
                                   GError **error);
GBytes *inf_standby_lease_prepay (InfLedger *ledger, InfLease *lease, const InfKeypair *keypair,
                                  guint64 total_ucredits, GError **error);
