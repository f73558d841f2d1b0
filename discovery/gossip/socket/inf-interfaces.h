#pragma once

#include "discovery/gossip/message/inf-address.h"

#include <glib.h>

guint inf_interfaces_list_addresses (guint16 port, InfAddress *ret_addresses, guint max_addresses);
GArray *inf_interfaces_list_multicast (int family);
guint64 inf_interfaces_choose_mac (guint64 preferred);
