#include "grid/standby/guest/inf-guest-account.h"

#include "grid/lease/inf-lease-control.h"
#include "grid/lease/inf-voucher.h"
#include "grid/standby/inf-standby-protocol.h"

#include <string.h>

/* A lease that was never paid is handed out again for this long. */
#define OFFER_US G_TIME_SPAN_MINUTE

/* @context: must outlive @self
 * @lease: (nullable): like @next_lease */
void
inf_guest_account_init (InfGuestAccount *self, const InfJobContext *context, const InfPeerId *guest,
                        GBytes *lease, GBytes *next_lease)
{
  *self = (InfGuestAccount){
    .lease = lease ? inf_lease_from_bytes (lease, NULL) : NULL,
    .next_lease = next_lease ? inf_lease_from_bytes (next_lease, NULL) : NULL,
    .context = context,
    .guest = *guest,
  };
}

void
inf_guest_account_clear (InfGuestAccount *self)
{
  g_clear_pointer (&self->lease, inf_lease_unref);
  g_clear_pointer (&self->next_lease, inf_lease_unref);
}

static bool
has_id (const InfLease *lease, const guint8 *lease_id)
{
  return lease
         && memcmp (inf_lease_get_terms (lease)->lease_id, lease_id, INF_LEASE_ID_SIZE_BYTES) == 0;
}

static gboolean
end_lease (InfGuestAccount *self, InfLease **lease, GError **error)
{
  if (!*lease)
    return TRUE;
  if (!inf_standby_lease_bill (self->context->ledger, *lease, TRUE, error))
    return FALSE;
  inf_pair_sync_publish (self->context->pair_sync, &self->guest);
  g_clear_pointer (lease, inf_lease_unref);
  return TRUE;
}

/* Makes sure that there is a @next_lease. */
gboolean
inf_guest_account_grant (InfGuestAccount *self, const InfPublicKey *key, GError **error)
{
  const InfJobContext *context = self->context;

  if (self->next_lease
      && g_get_real_time () - inf_lease_get_terms (self->next_lease)->signed_unix_us < OFFER_US)
    return TRUE;
  if (!end_lease (self, &self->next_lease, error))
    return FALSE;
  self->next_lease = inf_standby_lease_grant (context->ledger, &context->grid_id, context->keypair,
                                              key, INF_STANDBY_DURATION_US, error);
  return self->next_lease != NULL;
}

/* @voucher: untrusted; for either lease */
gboolean
inf_guest_account_pay (InfGuestAccount *self, GBytes *voucher, GError **error)
{
  InfLedger *ledger = self->context->ledger;
  bool is_for_next = self->next_lease
                     && inf_voucher_verify (&(InfVoucher){ 0 }, voucher, self->next_lease, NULL);
  InfLease *paid = is_for_next ? self->next_lease : self->lease;

  if (!paid)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "there is no standby lease");
  if (!inf_standby_lease_accept_voucher (ledger, paid, voucher, error))
    return FALSE;
  inf_pair_sync_publish (self->context->pair_sync, &self->guest);
  if (!is_for_next)
    return TRUE;
  if (self->lease && !inf_standby_lease_replace (ledger, self->lease, paid, error))
    return FALSE;
  g_clear_pointer (&self->lease, inf_lease_unref);
  self->lease = g_steal_pointer (&self->next_lease);
  self->billed_ucredits = 0;
  return TRUE;
}

InfStandbyFunds
inf_guest_account_get_funds (const InfGuestAccount *self)
{
  return self->lease ? inf_standby_lease_get_funds (self->context->ledger, self->lease)
                     : (InfStandbyFunds){ 0 };
}

/* Returns when the guest has no more use for this node, unless it pays again. */
gint64
inf_guest_account_get_expiry_unix_us (const InfGuestAccount *self)
{
  if (self->lease)
    return inf_lease_get_terms (self->lease)->expires_unix_us;
  return self->next_lease ? inf_lease_get_terms (self->next_lease)->signed_unix_us + OFFER_US : 0;
}

/* Checks that the guest has the credits that it has prepaid, like inf_balance_checker_poll(). */
InfBalanceVerdict
inf_guest_account_poll (const InfGuestAccount *self, guint64 price_ucredits, bool is_starting)
{
  if (!self->lease || g_get_real_time () >= inf_guest_account_get_expiry_unix_us (self))
    return INF_BALANCE_REFUSED;
  if (inf_guest_account_get_funds (self).prepaid_ucredits == 0)
    return INF_BALANCE_ACCEPTED;
  return inf_balance_checker_poll (self->context->balances, &self->guest, MAX (price_ucredits, 1),
                                   is_starting, NULL);
}

/* Likewise. While the verdict is pending, work may go on but not start. */
bool
inf_guest_account_is_covered (const InfGuestAccount *self, guint64 price_ucredits, bool is_starting)
{
  InfBalanceVerdict verdict = inf_guest_account_poll (self, price_ucredits, is_starting);

  return is_starting ? verdict == INF_BALANCE_ACCEPTED : verdict != INF_BALANCE_REFUSED;
}

/* Claims what this node has paid so far. After the expiry, that releases the guest's other credits.
 */
void
inf_guest_account_bill (InfGuestAccount *self)
{
  InfStandbyFunds funds = inf_guest_account_get_funds (self);
  bool is_final = funds.n_open == 0 && funds.prepaid_ucredits > funds.spent_ucredits
                  && g_get_real_time () >= inf_guest_account_get_expiry_unix_us (self);

  if (!self->lease || (funds.spent_ucredits == self->billed_ucredits && !is_final))
    return;
  if (!inf_standby_lease_bill (self->context->ledger, self->lease, is_final, NULL))
    return;
  self->billed_ucredits = funds.spent_ucredits;
  inf_pair_sync_publish (self->context->pair_sync, &self->guest);
}

/* Returns whether the guest would have no lease to spend under without @lease_id. */
bool
inf_guest_account_is_last (const InfGuestAccount *self, const guint8 *lease_id)
{
  return has_id (self->lease ?: self->next_lease, lease_id);
}

/* Ends @next_lease if it is @lease_id. Returns whether it was. */
bool
inf_guest_account_withdraw (InfGuestAccount *self, const guint8 *lease_id)
{
  return has_id (self->next_lease, lease_id) && end_lease (self, &self->next_lease, NULL);
}

/* Makes the final bills. Returns %FALSE while a host has yet to be paid. */
bool
inf_guest_account_close (InfGuestAccount *self)
{
  if (inf_guest_account_get_funds (self).n_open > 0)
    return false;
  return end_lease (self, &self->lease, NULL) && end_lease (self, &self->next_lease, NULL);
}

/* @call: (transfer full): a `standby.close` for a lease that has ended */
void
inf_guest_account_return_bill (const InfJobContext *context, InfRpcCall *call)
{
  const InfLeaseRef *request = inf_rpc_get_request (call);
  InfStandbyBill bill = { 0 };

  inf_ledger_get_served (context->ledger, request->lease_id, &bill.amount_ucredits);
  inf_rpc_return (call, &bill);
}
