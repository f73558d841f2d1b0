#pragma once

/* Ends every message that tells the user that two nodes cannot connect. */
#define INF_NETWORK_ADVICE                                                                         \
  "if both nodes are running, a router or firewall probably blocks the connection: open or "       \
  "forward a node's port and run 'infinity host set --address HOST' there, or use a VPN"
