#pragma once

#include "discovery/files/inf-owner-files.h"
#include "discovery/gossip/inf-gossip.h"
#include "discovery/link/inf-links.h"
#include "discovery/registry/inf-resource.h"
#include "discovery/registry/inf-election.h"

#include <gio/gio.h>

#define INF_TYPE_REGISTRY (inf_registry_get_type ())
G_DECLARE_FINAL_TYPE (InfRegistry, inf_registry, INF, REGISTRY, GObject)

/**
 * InfRegistry:
 *
 * Finds what is shared anywhere in the grid. Registers what this node shares with a supernode, is
 * one itself where the grid or the owner wants that, and asks supernodes and members on behalf of
 * whoever searches here. Belongs to the main context; never blocks.
 */

/**
 * InfFinding:
 * @resource: what was found
 * @peer: the member that shares it, as gossip knows it now
 * @rtt_us: how near: the round-trip time to that member in microseconds, 0 for this node, -1 while
 *   it is unknown
 * @is_forecast: whether @rtt_us was not measured but foretold from the two nodes' coordinates
 *
 * A resource, and who has it. Whether that is true shows when its bytes are fetched and hashed.
 */
typedef struct
{
  InfResource *resource;
  InfPeerInfo *peer;
  gint64 rtt_us;
  gboolean is_forecast;
} InfFinding;

InfRegistry *inf_registry_new (InfGossip *gossip, InfLinks *links, InfOwnerFiles *owner_files);
void inf_registry_stop (InfRegistry *registry);

void inf_registry_set_wish (InfRegistry *registry, InfSupernodeWish wish);
gboolean inf_registry_is_supernode (InfRegistry *registry);

void inf_registry_search_async (InfRegistry *registry, const char *const *terms,
                                GCancellable *cancellable, GAsyncReadyCallback callback,
                                gpointer user_data);
GPtrArray *inf_registry_search_finish (InfRegistry *registry, GAsyncResult *result,
                                       gboolean *ret_has_more, GError **error);

/* Nodes that aren't Infinity: this one registers them as its guests, for as long as it lives itself
 * and the caller finds them alive. */
gboolean inf_registry_set_guest (InfRegistry *registry, const char *name, const char *address,
                                 GPtrArray *resources, GError **error);
void inf_registry_remove_guest (InfRegistry *registry, const char *address);
