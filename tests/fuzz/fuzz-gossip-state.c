#include "common/record/inf-message.h"
#include "discovery/gossip/inf-gossip-state.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* The input is a possibly damaged state file that contains records signed by other peers. Any
 * accepted state survives re-encoding. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_autoptr (InfGossipState) state = inf_message_decode (&inf_gossip_state_type, bytes, NULL);

  if (!state)
    return 0;
  g_assert (state->peers->len <= INF_GOSSIP_STATE_MAX_PEERS);
  g_assert (state->seeds->len <= INF_GOSSIP_STATE_MAX_SEEDS);
  g_autoptr (GBytes) written = inf_message_encode (&inf_gossip_state_type, state);
  g_autoptr (InfGossipState) round_trip
      = inf_message_decode (&inf_gossip_state_type, written, NULL);
  g_assert (round_trip->incarnation == state->incarnation && round_trip->session == state->session);
  return 0;
}
