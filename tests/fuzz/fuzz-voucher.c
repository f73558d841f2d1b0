#include "grid/lease/inf-price.h"
#include "grid/lease/inf-voucher.h"
#include "tests/grid/lease/inf-market-fixture.h"

#define PRICE 333

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* An accepted voucher or bill must match the lease's price, and no input may be
 * accepted as both. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static InfLease *lease;
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  InfVoucher voucher;
  InfBill bill;
  guint n_accepted = 0;

  if (!lease)
    lease = fixture_lease (PRICE);
  if (inf_voucher_verify (&voucher, bytes, lease, NULL))
    {
      g_assert_cmpuint (voucher.cumulative_ucredits, ==, inf_price_cost (PRICE, voucher.covers_ms));
      n_accepted++;
    }
  if (inf_bill_verify (&bill, bytes, lease, NULL))
    {
      g_assert_cmpuint (bill.amount_ucredits, ==, inf_price_cost (PRICE, bill.served_ms));
      n_accepted++;
    }
  g_assert_cmpuint (n_accepted, <=, 1);
  return 0;
}
