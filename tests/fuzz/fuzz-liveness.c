#include "discovery/gossip/message/inf-accusation.h"
#include "discovery/gossip/message/inf-heartbeat.h"
#include "fuzz-grid.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

static void
try_accusation (GBytes *bytes, const InfGrid *grid, const InfPublicKey *key)
{
  InfAccusation accusation;
  gint64 age_us;

  if (!inf_accusation_decode (bytes, &accusation, &age_us))
    return;
  g_autoptr (GBytes) round_trip = inf_accusation_encode (&accusation, age_us);
  g_assert (g_bytes_equal (bytes, round_trip));
  inf_accusation_verify (&accusation, grid, key);
}

static void
try_heartbeat (GBytes *bytes, const InfGrid *grid, const InfPublicKey *key)
{
  InfHeartbeat heartbeat;

  if (!inf_heartbeat_decode (bytes, &heartbeat))
    return;
  g_autoptr (GBytes) round_trip = inf_heartbeat_encode (&heartbeat);
  g_assert (g_bytes_equal (bytes, round_trip));
  inf_heartbeat_verify (&heartbeat, grid, key);
}

/* Any accepted accusation or heartbeat re-encodes to the same bytes. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static InfGrid *grid;
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);

  if (!grid)
    grid = fuzz_grid ();
  try_accusation (bytes, grid, &grid->founder);
  try_heartbeat (bytes, grid, &grid->founder);
  return 0;
}
