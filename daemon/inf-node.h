#pragma once

#include "daemon/inf-connection.h"
#include "daemon/inf-copy-tracker.h"
#include "daemon/inf-identity.h"
#include "daemon/inf-machine.h"
#include "daemon/inf-settings.h"
#include "daemon/owner/inf-approval.h"
#include "daemon/usage/inf-usage-monitor.h"
#include "discovery/files/inf-shared-folders.h"
#include "discovery/files/inf-transfer-queue.h"
#include "discovery/identity/inf-grid-command.h"
#include "discovery/table/inf-dht.h"
#include "grid/chat/inf-chat.h"
#include "grid/host/inf-host-service.h"
#include "grid/sandbox/inf-sandbox-probe.h"
#include "grid/submit/inf-job-queue.h"
#include "results/inf-results.h"

#include <gio/gio.h>

#define INF_NODE_DEFAULT_GRANT_UCREDITS G_GUINT64_CONSTANT (1000000000000)

#define INF_TYPE_NODE (inf_node_get_type ())
G_DECLARE_FINAL_TYPE (InfNode, inf_node, INF, NODE, GObject)

/**
 * InfNode:
 *
 * The node: identity, grid membership, gossip, links, files, leases, jobs and credits. The D-Bus
 * and HTTP interfaces are views of this object.
 *
 * Signals:
 * `identity-changed`: the identity was created, replaced, locked or unlocked
 * `state-changed`: the connection state may have changed
 * `grid-changed`: the node joined or left a grid, connected or disconnected
 * `peer-changed` (InfPeerId *peer), `peer-gone` (InfPeerId *peer)
 * `leases-used`: the resource usage of leases was sampled for a subscriber
 * `credits-changed`: the ledger has new entries, or a lease started or stopped running
 * `capacity-changed`: the leases, the policy or the machine's capabilities changed
 */

InfNode *inf_node_new (const char *state_dir, GError **error);
gboolean inf_node_start (InfNode *node, GError **error);
gboolean inf_node_drain (InfNode *node);
void inf_node_shut_down_async (InfNode *node, GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_node_shut_down_finish (InfNode *node, GAsyncResult *result, GError **error);

const char *inf_node_get_state_dir (InfNode *node);
const char *inf_node_get_name (InfNode *node);
guint16 inf_node_get_port (InfNode *node);
InfSandboxReport *inf_node_get_report (InfNode *node);
const char *inf_node_get_blocked_reason (InfNode *node);
const InfSettings *inf_node_get_settings (InfNode *node);
gboolean inf_node_set_settings (InfNode *node, const InfSettings *settings, GError **error);

InfIdentity *inf_node_get_identity (InfNode *node);
void inf_node_export_async (InfNode *node, const char *passphrase, gboolean moves,
                            GAsyncReadyCallback callback, gpointer user_data);
GBytes *inf_node_export_finish (InfNode *node, GAsyncResult *result, GError **error);

/* These functions are implemented in inf-node-connection.c. */
const char *inf_node_get_state (InfNode *node);
GVariant *inf_node_describe_state (InfNode *node);
gboolean inf_node_connect (InfNode *node, GError **error);
void inf_node_disconnect_async (InfNode *node, const char *mode, GAsyncReadyCallback callback,
                                gpointer user_data);
void inf_node_lock_async (InfNode *node, const char *mode, GAsyncReadyCallback callback,
                          gpointer user_data);
gboolean inf_node_down_finish (InfNode *node, GAsyncResult *result, GError **error);
gboolean inf_node_require_session (InfNode *node, GError **error);

/* These functions control when the machine hosts jobs. See inf-node-sharing.c. */
gboolean inf_node_pause (InfNode *node, gint64 until_unix_us, gboolean stops, GError **error);
GVariant *inf_node_describe_sharing (InfNode *node);
GVariant *inf_node_describe_sensors (InfNode *node);

/* Returns NULL while the identity is locked or the node is not in a grid. */
InfMembership *inf_node_get_membership (InfNode *node);
/* These return NULL while the node is disconnected or not in a grid. */
InfDht *inf_node_get_table (InfNode *node);
InfGossip *inf_node_get_gossip (InfNode *node);
InfRegistry *inf_node_get_registry (InfNode *node);
InfHostService *inf_node_get_host_service (InfNode *node);
InfJobQueue *inf_node_get_jobs (InfNode *node);
InfChat *inf_node_get_chat (InfNode *node);
InfLedger *inf_node_get_ledger (InfNode *node);
InfJobContext *inf_node_get_context (InfNode *node);
InfResults *inf_node_get_results (InfNode *node);
const InfTaskCatalog *inf_node_get_tasks (InfNode *node);
InfStore *inf_node_get_store (InfNode *node);
InfSoftwareFinder *inf_node_get_software_finder (InfNode *node);
InfSoftwareCache *inf_node_get_software_cache (InfNode *node);
InfSharedFolders *inf_node_get_folders (InfNode *node);
InfOwnerFiles *inf_node_get_owner_files (InfNode *node);
InfTransferQueue *inf_node_get_transfers (InfNode *node);
InfCopyTracker *inf_node_get_copies (InfNode *node);
InfUsageMonitor *inf_node_get_resources (InfNode *node);
const InfMachine *inf_node_get_machine (InfNode *node);
InfApproval *inf_node_get_requests (InfNode *node);
gboolean inf_node_respond_to_request (InfNode *node, guint64 id, const char *response,
                                      GError **error);
void inf_node_emit_leases_used (InfNode *node);

gboolean inf_node_create_grid (InfNode *node, const char *grid_name, const char *node_name,
                               guint64 grant_ucredits, GError **error);
gboolean inf_node_ensure_grid (InfNode *node, GError **error);
gboolean inf_node_leave_grid (InfNode *node, GError **error);
void inf_node_join_async (InfNode *node, const char *token, const char *node_name,
                          GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_node_join_finish (InfNode *node, GAsyncResult *result, GError **error);
void inf_node_call_founder_async (InfNode *node, const InfGridCommand *command,
                                  GAsyncReadyCallback callback, gpointer user_data);
GVariant *inf_node_call_founder_finish (InfNode *node, GAsyncResult *result, GError **error);

void inf_node_check_port_async (InfNode *node, GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_node_set_away (InfNode *node, gint64 until_unix_us, GError **error);
InfPeerInfo *inf_node_find_peer (InfNode *node, const char *text, GError **error);
