#pragma once

#include "discovery/gossip/inf-gossip-core.h"
#include "discovery/gossip/inf-gossip-state.h"

#include <glib.h>

/**
 * InfGossipStorage:
 *
 * Saves and restores the gossip state across restarts: the counters that must increase with every
 * run (session and incarnation), the replay protection state, some peers, and the addresses at
 * which to look for the grid (seeds).
 */
typedef struct _InfGossipStorage InfGossipStorage;

InfGossipStorage *inf_gossip_storage_new (const char *state_dir);
void inf_gossip_storage_free (InfGossipStorage *storage);

gboolean inf_gossip_storage_load (InfGossipStorage *storage, gint64 now_unix_us, GError **error);
guint32 inf_gossip_storage_get_incarnation (const InfGossipStorage *storage);
InfGossipPlace *inf_gossip_storage_get_place (InfGossipStorage *storage);
guint64 inf_gossip_storage_get_session (const InfGossipStorage *storage);

void inf_gossip_storage_restore (InfGossipStorage *storage, InfGossipCore *core, gint64 now_us);
void inf_gossip_storage_add_seed (InfGossipStorage *storage, const InfGossipStateSeed *seed);
gboolean inf_gossip_storage_needs_save (const InfGossipStorage *storage, InfGossipCore *core);
void inf_gossip_storage_save_in_background (InfGossipStorage *storage, InfGossipCore *core);
gboolean inf_gossip_storage_save (InfGossipStorage *storage, InfGossipCore *core, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGossipStorage, inf_gossip_storage_free)
