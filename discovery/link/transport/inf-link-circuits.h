#pragma once

#include "common/inf-traffic.h"
#include "discovery/identity/inf-peer-id.h"

/* The calls of a relayed link wait behind all the data that its sockets hold. */
#define INF_LINK_CIRCUIT_BUFFER_BYTES (32 * 1024)

/**
 * InfLinkCircuits:
 *
 * The connections that a relay forwards. It copies their bytes in the main context, within the
 * owner's limits.
 */
typedef struct _InfLinkCircuits InfLinkCircuits;

InfLinkCircuits *inf_link_circuits_new (GMainContext *context);
void inf_link_circuits_free (InfLinkCircuits *self);
void inf_link_circuits_set_traffic (InfLinkCircuits *self, InfTraffic *traffic);
gboolean inf_link_circuits_open (InfLinkCircuits *self, const InfPeerId *from, const InfPeerId *to,
                                 int ret_fds[2], GError **error);
void inf_link_circuits_close_peer (InfLinkCircuits *self, const InfPeerId *peer_id);
gboolean inf_link_circuits_are_slow (InfLinkCircuits *self);
