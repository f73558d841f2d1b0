#pragma once

#include <gio/gio.h>
#include <libmnl/libmnl.h>

typedef struct mnl_socket InfNetlink;

InfNetlink *inf_netlink_open (GError **error);

gboolean inf_netlink_add_veth (InfNetlink *netlink, const char *name, const char *peer_name,
                               int peer_namespace_fd, GError **error);
gboolean inf_netlink_set_up (InfNetlink *netlink, const char *name, GError **error);
gboolean inf_netlink_add_address (InfNetlink *netlink, const char *name, guint32 address,
                                  guint prefix_length, GError **error);
gboolean inf_netlink_add_route (InfNetlink *netlink, const char *name, guint32 network,
                                guint prefix_length, guint8 type, GError **error);
gboolean inf_netlink_add_unreachable (InfNetlink *netlink, guint8 protocol, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfNetlink, mnl_socket_close)
