#pragma once

#include "daemon/node/inf-node.h"

void inf_node_export_async (InfNode *node, const char *passphrase, gboolean moves,
                            GAsyncReadyCallback callback, gpointer user_data);
GBytes *inf_node_export_finish (InfNode *node, GAsyncResult *result, GError **error);
