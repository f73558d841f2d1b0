#pragma once

#include "discovery/identity/inf-peer-id.h"

#include <glib.h>

/**
 * InfEndpoint:
 *
 * A peer's id and its "host:port" addresses. It is reference counted and immutable.
 */
typedef struct _InfEndpoint InfEndpoint;

InfEndpoint *inf_endpoint_new (const InfPeerId *peer_id, const char *const *addresses);
InfEndpoint *inf_endpoint_ref (InfEndpoint *endpoint);
void inf_endpoint_unref (InfEndpoint *endpoint);

const InfPeerId *inf_endpoint_get_peer_id (const InfEndpoint *endpoint);
const char *const *inf_endpoint_get_addresses (const InfEndpoint *endpoint);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfEndpoint, inf_endpoint_unref)
