#pragma once

#include "discovery/dht/inf-dht-batcher.h"
#include "discovery/dht/inf-dht-history.h"

/* The space for one node's keys in the whole grid. Its jobs share a second quota of this size. */
#define INF_DHT_QUOTA_BYTES (64 * 1024 * 1024)

/* The objects that the parts of an #InfDhtCore share. The core owns them. */
typedef struct
{
  InfDhtPort port;
  InfDb *db; /* NULL if it could not be opened */
  InfDhtSigner *signer;
  InfDhtHistory history;
  InfDhtPeers *peers;
  InfDhtBatcher *batcher;
  gboolean is_firewalled; /* see #InfFirewallWatch */
} InfDhtContext;
