#pragma once

#include "discovery/gossip/swim/inf-swim.h"

#include <glib.h>

/**
 * InfTcpProber:
 *
 * Finds out whether a process holds the TCP port where a peer should be: opens connections, closes
 * them at once, and never blocks.
 */
typedef struct _InfTcpProber InfTcpProber;

/**
 * InfTcpProberFunc:
 * @peer: whose port it was
 * @address: where
 * @tcp_probe: what came of it
 */
typedef void (*InfTcpProberFunc) (const InfPeerId *peer, const InfAddress *address,
                                  InfSwimTcpProbe tcp_probe, gpointer data);

InfTcpProber *inf_tcp_prober_new (GMainContext *context, InfTcpProberFunc func, gpointer data);
void inf_tcp_prober_free (InfTcpProber *prober);

void inf_tcp_prober_start (InfTcpProber *prober, const InfPeerId *peer, const InfAddress *address);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTcpProber, inf_tcp_prober_free)
