#pragma once

#include "daemon/node/inf-node.h"

/* Creates, joins and leaves grids. */

#define INF_NODE_DEFAULT_GRANT_UCREDITS G_GUINT64_CONSTANT (1000000000000)

gboolean inf_node_create_grid (InfNode *node, const InfPublicKey *recovery, const char *grid_name,
                               const char *node_name, const InfGridCredits *credits,
                               GError **error);
void inf_node_create_grid_async (InfNode *node, const InfPublicKey *recovery, const char *grid_name,
                                 const char *node_name, const InfGridCredits *credits,
                                 gboolean is_forced, GAsyncReadyCallback callback,
                                 gpointer user_data);
gboolean inf_node_ensure_grid (InfNode *node, GError **error);
gboolean inf_node_leave_grid (InfNode *node, GError **error);
void inf_node_leave_grid_async (InfNode *node, gboolean is_forced, GAsyncReadyCallback callback,
                                gpointer user_data);
void inf_node_join_async (InfNode *node, const char *token, const char *node_name,
                          gboolean is_forced, GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_node_join_finish (InfNode *node, GAsyncResult *result, GError **error);
InfPeerInfo *inf_node_find_peer (InfNode *node, const char *text, GError **error);
