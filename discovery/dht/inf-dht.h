#pragma once

#include "discovery/dht/inf-dht-entry.h"
#include "discovery/dht/inf-dht-item.h"
#include "discovery/dht/inf-dht-page.h"
#include "discovery/gossip/inf-gossip.h"
#include "discovery/link/inf-links.h"
#include "libinfinity/views/inf-dht-stats.h"

/**
 * InfDht:
 *
 * This node's access to the distributed hash table, and its share of the replicas. Use it only from
 * the default main context.
 */
typedef struct _InfDht InfDht;

InfDht *inf_dht_new (InfLinks *links, InfGossip *gossip, InfMembership *membership,
                     const InfDhtNamespace *namespaces, const char *state_dir);
void inf_dht_stop (InfDht *dht);
void inf_dht_wait_ready_async (InfDht *dht, GAsyncReadyCallback callback, gpointer user_data);

void inf_dht_get_async (InfDht *dht, const char *key, GAsyncReadyCallback callback,
                        gpointer user_data);
void inf_dht_write_async (InfDht *dht, const InfDhtWrite *write, GAsyncReadyCallback callback,
                          gpointer user_data);
void inf_dht_watch_async (InfDht *dht, const char *key, guint64 version, GCancellable *cancellable,
                          GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_dht_finish (GAsyncResult *result, InfDhtEntry *ret_entry, GError **error);

void inf_dht_list_async (InfDht *dht, const char *prefix, const char *after,
                         GAsyncReadyCallback callback, gpointer user_data);
InfDhtPage *inf_dht_list_finish (GAsyncResult *result, GError **error);

void inf_dht_hand_over_async (InfDht *dht, gboolean is_leaving_grid, GAsyncReadyCallback callback,
                              gpointer user_data);
guint inf_dht_hand_over_finish (GAsyncResult *result);

GArray *inf_dht_list_replicas (InfDht *dht, const char *key);
void inf_dht_get_stats (InfDht *dht, InfDhtStats *ret_stats);
guint inf_dht_count_local_keys (InfDht *dht, const char *prefix);
