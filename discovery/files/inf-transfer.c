#include "discovery/files/inf-transfer.h"

InfTransferPeer *
inf_transfer_peer_new (const InfPeerId *id, const char *name)
{
  InfTransferPeer *peer = g_new0 (InfTransferPeer, 1);

  peer->id = *id;
  peer->name = g_strdup (name);
  return peer;
}

void
inf_transfer_peer_free (InfTransferPeer *peer)
{
  if (!peer)
    return;
  g_free (peer->name);
  g_free (peer);
}
