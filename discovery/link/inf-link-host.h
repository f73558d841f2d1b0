#pragma once

#include <gio/gio.h>
#include <netinet/in.h>

/* Here, a host is an IPv6 or IPv4-mapped address. */

struct in6_addr inf_link_host_from_address (GSocketAddress *address);
struct in6_addr inf_link_host_from_native (const struct sockaddr *native);
gboolean inf_link_host_is_in_subnet (const struct in6_addr *own, const struct in6_addr *other);
