#pragma once

#include "discovery/gossip/inf-gossip-core.h"
#include "discovery/gossip/inf-gossip-state.h"

#include <glib.h>

/**
 * InfGossipStorage:
 *
 * Carries gossip state across restarts: the session and incarnation numbers, replay windows, some
 * peers, and seed addresses.
 */
typedef struct _InfGossipStorage InfGossipStorage;

InfGossipStorage *inf_gossip_storage_new (const char *state_dir);
void inf_gossip_storage_free (InfGossipStorage *storage);

gboolean inf_gossip_storage_load (InfGossipStorage *storage, gint64 now_unix_us, GError **error);
guint32 inf_gossip_storage_get_incarnation (const InfGossipStorage *storage);
guint64 inf_gossip_storage_get_session (const InfGossipStorage *storage);

void inf_gossip_storage_restore (InfGossipStorage *storage, InfGossipCore *core, gint64 now_us);
void inf_gossip_storage_add_seed (InfGossipStorage *storage, const InfGossipStateSeed *seed);
gboolean inf_gossip_storage_needs_save (const InfGossipStorage *storage, InfGossipCore *core);
void inf_gossip_storage_save_in_background (InfGossipStorage *storage, InfGossipCore *core);
gboolean inf_gossip_storage_save (InfGossipStorage *storage, InfGossipCore *core, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGossipStorage, inf_gossip_storage_free)
