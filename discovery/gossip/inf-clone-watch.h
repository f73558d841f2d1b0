#pragma once

#include "discovery/gossip/inf-gossip-storage.h"
#include "discovery/gossip/socket/inf-gossip-socket.h"

/**
 * InfCloneWatch:
 *
 * Runs #InfCloneCheck on the gossip socket, and decides when the node may talk to peers.
 */
typedef struct _InfCloneWatch InfCloneWatch;

InfCloneWatch *inf_clone_watch_new (InfMembership *membership, InfGossipCore *core,
                                    InfGossipSocket *socket, InfGossipStorage *storage);
void inf_clone_watch_free (InfCloneWatch *watch);

void inf_clone_watch_set_address (InfCloneWatch *watch, const InfAddress *address, gint64 now_us);
void inf_clone_watch_add_candidate (InfCloneWatch *watch, const InfAddress *address);
void inf_clone_watch_query (InfCloneWatch *watch);
void inf_clone_watch_receive (InfCloneWatch *watch, const guint8 *data, gsize size_bytes,
                              const InfAddress *from);
void inf_clone_watch_note_sent (InfCloneWatch *watch);
void inf_clone_watch_tick (InfCloneWatch *watch, gint64 now_us);

gint64 inf_clone_watch_get_deadline_us (const InfCloneWatch *watch);
gboolean inf_clone_watch_is_muted (const InfCloneWatch *watch);
const InfAddress *inf_clone_watch_get_original (const InfCloneWatch *watch);
