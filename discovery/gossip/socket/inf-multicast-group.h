#pragma once

#include <glib.h>

/**
 * InfMulticastGroup:
 *
 * Membership in Infinity's multicast group on all interfaces, for one address family.
 */
typedef struct _InfMulticastGroup InfMulticastGroup;

InfMulticastGroup *inf_multicast_group_new (int family, GError **error);
void inf_multicast_group_free (InfMulticastGroup *group);

int inf_multicast_group_get_fd (const InfMulticastGroup *group);
void inf_multicast_group_refresh (InfMulticastGroup *group);
gsize inf_multicast_group_send (InfMulticastGroup *group, int fd, GBytes *datagram);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMulticastGroup, inf_multicast_group_free)
