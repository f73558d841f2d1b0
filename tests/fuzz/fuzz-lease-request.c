#include "grid/lease/inf-lease-request.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* An accepted request survives encoding and decoding. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_auto (InfLeaseRequest) request = { 0 };

  if (!inf_lease_request_decode (&request, bytes, NULL))
    return 0;
  g_autoptr (GBytes) round_trip = inf_lease_request_encode (&request);
  g_auto (InfLeaseRequest) same = { 0 };
  g_assert_true (inf_lease_request_decode (&same, round_trip, NULL));
  g_autoptr (GBytes) third = inf_lease_request_encode (&same);
  g_assert_true (g_bytes_equal (round_trip, third));
  return 0;
}
