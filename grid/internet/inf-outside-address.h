#pragma once

#include "discovery/gossip/message/inf-address.h"

#include <glib.h>

/**
 * InfOutsideRoute:
 * @prefix_length: of the network that this machine has a route to and the address is in; 0: of the
 *   default route
 * @is_unicast: whether packets are sent there: neither is it one of this machine's own addresses,
 *   nor a broadcast address, nor is the way barred
 * @has_gateway: whether there is a @gateway
 * @gateway: the router that has them next; its port means nothing
 *
 * How this machine would reach an address.
 */
typedef struct
{
  guint prefix_length;
  gboolean is_unicast;
  gboolean has_gateway;
  InfAddress gateway;
} InfOutsideRoute;

gboolean inf_outside_address_is_global (const InfAddress *address);
gboolean inf_outside_address_find_translated (const InfAddress *address, InfAddress *ret_ipv4);
const char *inf_outside_address_find_obstacle (const InfAddress *address,
                                               const InfOutsideRoute *route,
                                               const InfAddress *members, guint n_members);
