#pragma once

#include "daemon/api/bus/inf-bus-method.h"
#include "daemon/api/bus/inf-bus.h"
#include "daemon/api/http/inf-web.h"
#include "daemon/api/ops/inf-ops.h"
#include "inf-dbus.h"

/* Each constructor returns a new D-Bus interface skeleton (transfer full) that is connected to
 * the node's signals. The node must outlive the skeletons. */
GDBusInterfaceSkeleton *inf_bus_node_new (InfNode *node, GMainLoop *loop);
GDBusInterfaceSkeleton *inf_bus_identity_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_host_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_resources_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_jobs_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_results_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_files_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_copies_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_chat_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_credits_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_dht_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_web_new (InfNode *node, InfWeb *web);

void inf_bus_peers_watch (InfNode *node, GDBusInterfaceSkeleton *skeleton);
