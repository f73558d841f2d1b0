#include "grid/lease/inf-lease-protocol.h"
#include "tests/grid/lease/inf-market-fixture.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* No input may be accepted both as a standby note and as a reader's ticket. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static InfKeypair *standby;
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  InfPeerId submitter;

  if (!standby)
    standby = fixture_keypair (2);
  const InfPeerId *standby_id = inf_keypair_get_peer_id (standby);
  gboolean is_note = inf_standby_note_verify (bytes, standby_id, 0, &submitter, NULL);
  g_autoptr (InfLeaseTicket) ticket = inf_lease_ticket_verify (bytes, standby_id, NULL);
  g_assert_false (is_note && ticket);
  return 0;
}
