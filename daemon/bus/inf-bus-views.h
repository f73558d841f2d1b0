#pragma once

#include "daemon/bus/inf-bus.h"
#include "daemon/http/inf-web.h"
#include "daemon/views/inf-views.h"

#include <gio/gio.h>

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
GDBusInterfaceSkeleton *inf_bus_table_new (InfNode *node);
GDBusInterfaceSkeleton *inf_bus_web_new (InfWeb *web);

void inf_bus_cache_watch (InfNode *node, GDBusInterfaceSkeleton *skeleton);
void inf_bus_peers_watch (InfNode *node, GDBusInterfaceSkeleton *skeleton);
void inf_bus_search_watch (InfNode *node, GDBusInterfaceSkeleton *skeleton);

InfCopy *inf_bus_begin_copy (InfNode *node, GDBusMethodInvocation *invocation, const char *id);
gboolean inf_bus_require_grid (InfNode *node, GDBusMethodInvocation *invocation);
