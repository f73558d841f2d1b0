#include "grid/standby/guest/inf-guest-extension.h"

#include "grid/credits/inf-standby-lease.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-price.h"
#include "grid/lease/inf-voucher.h"

#include <string.h>

/* Changes the time limit of a run that this node pays and its guest follows:
 *
 *   ask the host ─▶ reserve the credits ─▶ pay the host ─▶ give the guest the new lease */

typedef struct
{
  InfJobContext *context;
  InfLease *standby_lease;
  InfLeaseName name;
  InfRpcCall *call;
  InfLease *extended;
} Extension;

/* Frees @self. @error: (nullable) */
static void
finish (Extension *self, const GError *error)
{
  if (error)
    inf_rpc_return_error (self->call, error);
  else
    inf_rpc_return (self->call, &(InfLeaseData){ inf_lease_get_bytes (self->extended) });
  g_clear_pointer (&self->extended, inf_lease_unref);
  inf_lease_unref (self->standby_lease);
  inf_job_context_unref (self->context);
  g_free (self);
}

static void
on_paid (GObject *source, GAsyncResult *result, gpointer extension)
{
  g_autoptr (GError) error = NULL;

  inf_rpc_call_finish (result, NULL, &error);
  finish (extension, error);
}

static gboolean
reserve (Extension *self, const InfVoucher *voucher, gint64 duration_us, GError **error)
{
  InfLedger *ledger = self->context->ledger;
  g_autoptr (GPtrArray) escrows = inf_ledger_list_escrows (ledger, error);
  InfLedgerEscrow raised = { 0 };

  if (!escrows)
    return FALSE;
  for (guint i = 0; i < escrows->len; i++)
    if (memcmp (((InfLedgerEscrow *)escrows->pdata[i])->lease_id, self->name.id,
                sizeof self->name.id)
        == 0)
      raised = *(InfLedgerEscrow *)escrows->pdata[i];
  g_autoptr (InfLease) lease = raised.lease ? inf_lease_from_bytes (raised.lease, NULL) : NULL;
  if (!lease)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "the standby has closed the lease");
  if (!inf_lease_extend (lease, self->extended, duration_us, error))
    return FALSE;
  if (voucher->cumulative_ucredits
      > raised.amount_ucredits + inf_standby_lease_get_available (ledger, self->standby_lease))
    return inf_error_set (
        error, INF_ERROR_NO_CREDITS,
        "your standby pays for this attempt, and lacks the credits for so much time");

  raised.amount_ucredits = MAX (raised.amount_ucredits, voucher->cumulative_ucredits);
  raised.lease = inf_lease_get_bytes (lease);
  return inf_ledger_raise_escrows (ledger, &raised, 1, g_get_real_time (), error)
         && inf_ledger_note_signed (ledger, self->name.id, raised.amount_ucredits, error);
}

static void
on_extended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Extension *self = user_data;
  const InfLeaseExtension *request = inf_rpc_get_request (self->call);
  g_autoptr (InfLeaseData) reply = NULL;
  g_autoptr (GError) error = NULL;

  if (inf_rpc_call_finish (result, &reply, &error))
    self->extended = inf_lease_from_bytes (reply->data, &error);
  if (error)
    {
      finish (self, error);
      return;
    }
  InfLeasePayload payment = { .funded_ms = inf_price_served_ms (request->duration_us) };
  InfVoucher voucher = inf_voucher_make (self->extended, payment.funded_ms);
  /* The host must not get a voucher for another lease, not even a free one. */
  memcpy (voucher.lease_id, self->name.id, sizeof voucher.lease_id);
  if (voucher.cumulative_ucredits > 0 && !reserve (self, &voucher, request->duration_us, &error))
    {
      finish (self, error);
      return;
    }
  g_autoptr (GBytes) signed_voucher = inf_voucher_sign (&voucher, self->context->keypair);
  memcpy (payment.lease_id, self->name.id, sizeof payment.lease_id);
  payment.payload = signed_voucher;
  inf_rpc_call_async (self->context->links, &self->name.host, &inf_method_lease_pay, &payment, NULL,
                      on_paid, self);
}

/* @name: a lease that this node has taken for the sender of @call
 * @call: (transfer full): a `standby.extend` for that */
void
inf_guest_extension_serve (InfJobContext *context, InfLease *standby_lease,
                           const InfLeaseName *name, InfRpcCall *call)
{
  Extension *self = g_new (Extension, 1);

  *self = (Extension){ inf_job_context_ref (context), inf_lease_ref (standby_lease), *name, call };
  inf_rpc_call_async (context->links, &name->host, &inf_method_lease_extend,
                      inf_rpc_get_request (call), inf_rpc_get_cancellable (call), on_extended,
                      self);
}
