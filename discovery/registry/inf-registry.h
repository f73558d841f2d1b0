#pragma once

#include "discovery/files/inf-owner-files.h"
#include "discovery/gossip/inf-gossip.h"
#include "discovery/link/inf-links.h"
#include "discovery/registry/file-search/inf-searcher.h"
#include "discovery/registry/inf-election.h"
#include "discovery/registry/inf-resource.h"

#include <gio/gio.h>

#define INF_TYPE_REGISTRY (inf_registry_get_type ())
G_DECLARE_FINAL_TYPE (InfRegistry, inf_registry, INF, REGISTRY, GObject)

/**
 * InfRegistry:
 *
 * Finds shared files anywhere in the grid. A few nodes, the supernodes, index the files of all
 * others. The registry registers this node's files with a supernode, acts as a supernode if elected
 * or configured to, and runs searches. Use it only from the main context. It never blocks.
 */

InfRegistry *inf_registry_new (InfGossip *gossip, InfLinks *links, InfOwnerFiles *owner_files);
void inf_registry_stop (InfRegistry *registry);

void inf_registry_set_supernode_mode (InfRegistry *registry, InfSupernodeMode mode);
void inf_registry_set_can_relay (InfRegistry *registry, gboolean can_relay);
gboolean inf_registry_is_supernode (InfRegistry *registry);

void inf_registry_search_async (InfRegistry *registry, const char *const *terms,
                                GCancellable *cancellable, GAsyncReadyCallback callback,
                                gpointer user_data);
GPtrArray *inf_registry_search_finish (InfRegistry *registry, GAsyncResult *result,
                                       gboolean *ret_has_more, GError **error);

/* A guest is a file source that does not run Infinity. This node makes the guest's files
 * searchable on its behalf, until the caller removes the guest or this node goes offline. */
gboolean inf_registry_set_guest (InfRegistry *registry, const char *name, const char *address,
                                 GPtrArray *resources, GError **error);
