#pragma once

#include "daemon/node/inf-sharing.h"
#include "grid/submit/job/inf-builtin-catalog.h"

#define INF_TYPE_NODE (inf_node_get_type ())
G_DECLARE_FINAL_TYPE (InfNode, inf_node, INF, NODE, GObject)

/**
 * InfNode:
 *
 * Owns the settings and the parts of a node, and connects them: #InfStorage, #InfAccount,
 * #InfConnector and #InfSharing. The D-Bus and HTTP interfaces are views of this object.
 *
 * Signals:
 * `state-changed`: the connection state may have changed
 * `membership-changed`: the members, their names or their roles have changed
 * `grid-changed`: the node joined or left a grid, connected or disconnected
 * `peer-changed` (InfPeerId *peer), `peer-gone` (InfPeerId *peer)
 * `file-added` (InfObjectId *id): a client added a file to the store
 * `leases-used`: the resource usage of leases was sampled for a subscriber
 * `credits-changed`: the ledger has new entries, or a lease started or stopped running
 * `capacity-changed`: the leases, the policy or the machine's capabilities changed
 * `standby-changed`: the state of this node's standby changed, or the jobs that it holds for others
 */

InfNode *inf_node_new (const char *state_dir, GError **error);
gboolean inf_node_start (InfNode *node, GError **error);
gboolean inf_node_drain (InfNode *node, gboolean counts_detached);
const char *inf_node_get_blocked_reason (InfNode *node);
void inf_node_shut_down_async (InfNode *node, GAsyncReadyCallback callback, gpointer user_data);

const InfSettings *inf_node_get_settings (InfNode *node);
gboolean inf_node_set_settings (InfNode *node, const InfSettings *settings, GError **error);
gboolean inf_node_enter_grid (InfNode *node, InfMembership *membership, GError **error);
gboolean inf_node_connect (InfNode *node, GError **error);
void inf_node_disconnect_async (InfNode *node, const char *mode, GAsyncReadyCallback callback,
                                gpointer user_data);

const InfStorage *inf_node_get_storage (InfNode *node);
const InfAccount *inf_node_get_account (InfNode *node);
InfConnector *inf_node_get_connector (InfNode *node);
InfSharing *inf_node_get_sharing (InfNode *node);
const InfMachine *inf_node_get_machine (InfNode *node);
const InfBuiltinCatalog *inf_node_get_builtins (InfNode *node);
InfUsageMonitor *inf_node_get_resources (InfNode *node);
const char *inf_node_get_name (InfNode *node);

/* These return NULL or 0 while the node is disconnected or not in a grid. */
guint16 inf_node_get_port (InfNode *node);
InfDht *inf_node_get_dht (InfNode *node);
InfGossip *inf_node_get_gossip (InfNode *node);
InfRegistry *inf_node_get_registry (InfNode *node);
InfHostService *inf_node_get_host_service (InfNode *node);
InfJobQueue *inf_node_get_jobs (InfNode *node);
InfChat *inf_node_get_chat (InfNode *node);
InfGpuPool *inf_node_get_gpus (InfNode *node);
InfJobContext *inf_node_get_context (InfNode *node);
