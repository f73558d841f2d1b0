#pragma once

#include "discovery/gossip/message/inf-datagram-seal.h"
#include "discovery/gossip/swim/inf-swim.h"

#include <glib.h>

/**
 * InfGossipCore:
 *
 * Combines the membership protocol (#InfSwim) with encryption (#InfSealer), so that the input and
 * output are encrypted datagrams. It uses no socket, clock or random number generator.
 */
typedef struct _InfGossipCore InfGossipCore;

InfGossipCore *inf_gossip_core_new (InfMembership *membership, const InfSwimTiming *timing,
                                    guint64 seed, guint32 incarnation, guint64 session,
                                    guint16 port, gint64 now_us, gint64 now_unix_us);
void inf_gossip_core_free (InfGossipCore *core);

InfSwim *inf_gossip_core_get_swim (InfGossipCore *core);
InfSealer *inf_gossip_core_get_sealer (InfGossipCore *core);

void inf_gossip_core_supersede (InfGossipCore *core, guint64 session, guint32 incarnation,
                                gint64 now_us);
void inf_gossip_core_receive (InfGossipCore *core, const guint8 *data, gsize size_bytes,
                              const InfAddress *from, gint64 now_us);
void inf_gossip_core_receive_carried (InfGossipCore *core, const guint8 *data, gsize size_bytes,
                                      const InfPeerId *peer, gint64 now_us);
GBytes *inf_gossip_core_seal_multicast (InfGossipCore *core, const GArray *to, GBytes *message);
InfSwimAction *inf_gossip_core_next_action (InfGossipCore *core);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGossipCore, inf_gossip_core_free)
