#pragma once

#include "discovery/identity/inf-peer-id.h"

/* A holder sends to this many of those who fetch an object from it; the others take from their
 * fellows. */
#define INF_FRONT_SEATS 8
#define INF_MAX_FELLOWS 7

/**
 * InfSeat:
 * @number: from 0, in the order of coming
 * @fellows: others who fetch the same object, to take chunks from
 * @n_fellows: how many
 *
 * What a holder tells a fetcher of its place in the swarm.
 */
typedef struct
{
  guint number;
  InfPeerId fellows[INF_MAX_FELLOWS];
  guint n_fellows;
} InfSeat;

InfSeat *inf_seating_arrange (const InfPeerId *fetchers, guint n_fetchers);
gboolean inf_seat_has_fellow (const InfSeat *seat, const InfPeerId *peer_id);
