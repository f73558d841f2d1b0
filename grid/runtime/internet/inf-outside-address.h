#pragma once

#include "discovery/gossip/message/inf-address.h"

#include <glib.h>

/**
 * InfOutsideRoute:
 * @prefix_length: the prefix length of the matching route; 0 for the default route
 * @is_unicast: %FALSE for local, broadcast and unreachable addresses
 * @gateway: the next hop, if @has_gateway; its port is unused
 *
 * This machine's route to an address.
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
const char *inf_outside_address_get_denial_reason (const InfAddress *address,
                                                   const InfOutsideRoute *route,
                                                   const InfAddress *members, guint n_members);
