#pragma once

#include "discovery/gossip/swim/inf-swim.h"

#include <glib.h>

/**
 * InfTcpProber:
 *
 * Checks whether a process is listening on a peer's TCP port, by connecting and closing
 * immediately. It never blocks.
 */
typedef struct _InfTcpProber InfTcpProber;

/**
 * InfTcpProberFunc:
 *
 * Receives the result of a TCP probe.
 */
typedef void (*InfTcpProberFunc) (const InfPeerId *peer, const InfAddress *address,
                                  InfSwimTcpProbe tcp_probe, gpointer data);

InfTcpProber *inf_tcp_prober_new (GMainContext *context, InfTcpProberFunc func, gpointer data);
void inf_tcp_prober_free (InfTcpProber *prober);

void inf_tcp_prober_start (InfTcpProber *prober, const InfPeerId *peer, const InfAddress *address);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTcpProber, inf_tcp_prober_free)
