#include "discovery/files/swarm/inf-seating.h"

#include <stdlib.h>

typedef struct
{
  guint64 position;
  guint fetcher;
} Place;

/* Ids are hashes already; this only has to stir them differently for each ring. */
static guint64
get_position (const InfPeerId *peer_id, guint ring)
{
  guint64 position = ring;

  for (guint i = 0; i < sizeof peer_id->bytes; i++)
    position = ((position ^ (position >> 31)) + peer_id->bytes[i]) * 0x9e3779b97f4a7c15 + ring;
  return position;
}

static int
compare_places (const void *a, const void *b)
{
  const Place *one = a, *other = b;

  return (one->position > other->position) - (one->position < other->position);
}

gboolean
inf_seat_has_fellow (const InfSeat *seat, const InfPeerId *peer_id)
{
  for (guint i = 0; i < seat->n_fellows; i++)
    if (inf_peer_id_equal (&seat->fellows[i], peer_id))
      return TRUE;
  return FALSE;
}

/**
 * inf_seating_arrange:
 * @fetchers: (array length=n_fetchers): who fetches one object, in the order of coming
 * @n_fetchers: how many
 *
 * Seats them in seven rings, each in another order, where everybody takes from the next (Law and
 * Siu 2003, "Distributed construction of random expander networks"). So all give about as much as
 * they take, a chunk reaches a thousand in four or five hops, and a newcomer changes the fellows of
 * few.
 *
 * Returns: (transfer full) (array length=n_fetchers): their seats
 */
InfSeat *
inf_seating_arrange (const InfPeerId *fetchers, guint n_fetchers)
{
  InfSeat *seats = g_new0 (InfSeat, n_fetchers);
  g_autofree Place *places = g_new (Place, n_fetchers);

  for (guint i = 0; i < n_fetchers; i++)
    seats[i].number = i;
  for (guint ring = 0; ring < INF_MAX_FELLOWS && ring + 1 < n_fetchers; ring++)
    {
      for (guint i = 0; i < n_fetchers; i++)
        places[i] = (Place){ get_position (&fetchers[i], ring), i };
      qsort (places, n_fetchers, sizeof *places, compare_places);
      for (guint i = 0; i < n_fetchers; i++)
        for (guint ahead = 1; ahead < n_fetchers; ahead++)
          {
            InfSeat *seat = &seats[places[i].fetcher];
            const InfPeerId *next = &fetchers[places[(i + ahead) % n_fetchers].fetcher];
            if (inf_seat_has_fellow (seat, next))
              continue;
            seat->fellows[seat->n_fellows++] = *next;
            break;
          }
    }
  return seats;
}
