#include "discovery/gossip/inf-gossip-state.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* The input is a possibly damaged state file that contains records signed by other peers. Any
 * accepted state survives re-encoding. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_auto (InfGossipState) state = { 0 };
  g_auto (InfGossipState) round_trip = { 0 };

  if (!inf_gossip_state_decode (bytes, &state, NULL))
    return 0;
  g_assert (state.peers->len <= INF_GOSSIP_STATE_MAX_PEERS);
  g_assert (state.seeds->len <= INF_GOSSIP_STATE_MAX_SEEDS);
  g_autoptr (GBytes) written = inf_gossip_state_encode (&state);
  g_assert (inf_gossip_state_decode (written, &round_trip, NULL));
  g_assert (round_trip.incarnation == state.incarnation && round_trip.session == state.session);
  return 0;
}
