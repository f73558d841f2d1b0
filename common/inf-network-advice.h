#pragma once

#include "common/inf-hint.h"

/* Ends every message that tells the user that two nodes cannot connect. */
#define INF_NETWORK_ADVICE                                                                         \
  "if both nodes are running, a router or firewall probably blocks the connection: open or "       \
  "forward a node's port and set that node's public address, or use a VPN"
#define INF_NETWORK_COMMAND "'infinity host set --address HOST'"
#define INF_NETWORK_HINT INF_HINT "set the address with " INF_NETWORK_COMMAND
