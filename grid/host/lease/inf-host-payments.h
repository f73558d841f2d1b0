#pragma once

#include "grid/host/lease/inf-meter-host.h"
#include "grid/inf-job-context.h"
#include "grid/lease/inf-lease-control.h"

/* The payments for one lease on its host. It verifies them, passes them to the lease's meter and
 * records them in the ledger. Errors come from those three steps. */
typedef struct _InfHostPayments InfHostPayments;

/* Called when the submitter can no longer pay for the running lease. */
typedef void (*InfOverdrawnFunc) (const char *reason, gpointer user_data);

InfHostPayments *inf_host_payments_new (InfJobContext *context, InfLease *lease,
                                        InfOverdrawnFunc on_overdrawn, gpointer user_data);
void inf_host_payments_free (InfHostPayments *payments);

void inf_host_payments_restore (InfHostPayments *payments, guint64 served_ms, gint64 age_us);
InfMeterHost *inf_host_payments_get_meter (InfHostPayments *payments);
void inf_host_payments_set_program (InfHostPayments *payments, const char *name);
void inf_host_payments_accrue (InfHostPayments *payments);
void inf_host_payments_stop_clock (InfHostPayments *payments);

gboolean inf_host_payments_accept_voucher (InfHostPayments *payments,
                                           const InfLeasePayload *payment, GError **error);
GBytes *inf_host_payments_make_bill (InfHostPayments *payments);
gboolean inf_host_payments_collect (InfHostPayments *payments, GError **error);
