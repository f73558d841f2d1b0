#pragma once

#include "discovery/gossip/inf-gossip.h"

/**
 * InfPeerCensus:
 * @n_found: the peers that are alive or suspect
 * @n_known: the peers that have not left
 *
 * The facts about the peers that the connection state reports. An update takes the same time in a
 * grid of any size.
 */
typedef struct
{
  guint n_found;
  guint n_known;

  /*< private >*/
  InfGossip *gossip;
  const char *own_arch;
  GHashTable *unusual; /* the ids of the peers with another architecture or release */
} InfPeerCensus;

void inf_peer_census_init (InfPeerCensus *census, InfGossip *gossip, const char *own_arch);
void inf_peer_census_clear (InfPeerCensus *census);

gboolean inf_peer_census_update (InfPeerCensus *census, const InfPeerId *id);

char *inf_peer_census_find_other_arch (const InfPeerCensus *census);
char *inf_peer_census_find_incompatible (const InfPeerCensus *census, int order);
