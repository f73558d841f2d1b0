#include "discovery/gossip/message/inf-peer-record.h"
#include "fuzz-grid.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Every field of an accepted record can be read. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static InfGrid *grid;
  InfAddress addresses[INF_PEER_RECORD_MAX_ADDRESSES];
  InfPeerRecordNeighbor neighbors[INF_PEER_RECORD_MAX_NEIGHBORS];

  if (!grid)
    grid = fuzz_grid ();
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_autoptr (InfPeerRecord) record = inf_peer_record_from_bytes (bytes, grid, NULL);
  if (!record)
    return 0;
  g_autoptr (InfPeerInfo) info = inf_peer_info_new ();
  inf_peer_record_fill_info (record, info);
  g_assert (g_utf8_validate (info->os, -1, NULL));
  guint n_addresses = inf_peer_record_get_addresses (record, addresses);
  for (guint i = 0; i < n_addresses; i++)
    g_free (inf_address_to_text (&addresses[i]));
  guint n_neighbors = inf_peer_record_get_neighbors (record, neighbors);
  for (guint i = 0; i < n_neighbors; i++)
    g_assert (neighbors[i].loss_permille <= 1000 || neighbors[i].loss_permille == INF_LOSS_UNKNOWN);
  g_assert (info->coordinate.error >= 0 && info->coordinate.error <= 1);
  inf_peer_record_has_expired (record, FUZZ_NOW_UNIX_US);
  inf_peer_record_verify (record);
  return 0;
}
