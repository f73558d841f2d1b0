#pragma once

#include "discovery/identity/inf-peer-id.h"

#include <glib.h>

/**
 * InfEndpoint:
 *
 * A peer's id and its "host:port" addresses. It is reference counted and immutable.
 */
typedef struct
{
  gatomicrefcount ref_count;
  InfPeerId peer_id;
  const char *const *addresses;
} InfEndpoint;

InfEndpoint *inf_endpoint_new (const InfPeerId *peer_id, const char *const *addresses);
InfEndpoint *inf_endpoint_ref (InfEndpoint *endpoint);
void inf_endpoint_unref (InfEndpoint *endpoint);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfEndpoint, inf_endpoint_unref)
