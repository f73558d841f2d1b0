#pragma once

#include "discovery/rpc/inf-rpc.h"
#include "grid/credits/inf-balance-checker.h"
#include "grid/credits/inf-standby-lease.h"
#include "grid/inf-job-context.h"

/**
 * InfGuestAccount:
 * @lease: (nullable): the standby lease under which this node spends for the guest
 * @next_lease: (nullable): replaces it with its first voucher
 *
 * The standby's side of a guest's prepayment. Its owner saves the leases after each change.
 */
typedef struct
{
  InfLease *lease;
  InfLease *next_lease;

  /*< private >*/
  const InfJobContext *context;
  InfPeerId guest;
  guint64 billed_ucredits;
} InfGuestAccount;

void inf_guest_account_init (InfGuestAccount *self, const InfJobContext *context,
                             const InfPeerId *guest, GBytes *lease, GBytes *next_lease);
void inf_guest_account_clear (InfGuestAccount *self);

gboolean inf_guest_account_grant (InfGuestAccount *self, const InfPublicKey *key, GError **error);
gboolean inf_guest_account_pay (InfGuestAccount *self, GBytes *voucher, GError **error);
InfStandbyFunds inf_guest_account_get_funds (const InfGuestAccount *self);
gint64 inf_guest_account_get_expiry_unix_us (const InfGuestAccount *self);
InfBalanceVerdict inf_guest_account_poll (const InfGuestAccount *self, guint64 price_ucredits,
                                          bool is_starting);
bool inf_guest_account_is_covered (const InfGuestAccount *self, guint64 price_ucredits,
                                   bool is_starting);

void inf_guest_account_bill (InfGuestAccount *self);
bool inf_guest_account_is_last (const InfGuestAccount *self, const guint8 *lease_id);
bool inf_guest_account_withdraw (InfGuestAccount *self, const guint8 *lease_id);
bool inf_guest_account_close (InfGuestAccount *self);
void inf_guest_account_return_bill (const InfJobContext *context, InfRpcCall *call);
