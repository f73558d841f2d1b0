#pragma once

#include "discovery/identity/inf-peer-id.h"

/**
 * InfLinkRoute:
 * @is_relayed: whether the connection runs through a relay instead of directly over TCP
 * @relay: that relay
 *
 * How a connection reaches the peer.
 */
typedef struct
{
  gboolean is_relayed;
  InfPeerId relay;
} InfLinkRoute;
