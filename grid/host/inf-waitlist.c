#include "grid/host/inf-waitlist.h"

/* Who gets a host's next free slots, without I/O. A client has one place. The order is that of
 * tickets (Lamport 1974, "A new solution of Dijkstra's concurrent programming problem") and not of
 * arrival: hosts that disagreed would each keep their slots for another job, and none would start.
 *
 *   WAITING ──a slot is free for it──▶ KEPT ──a minute──▶ PASSED OVER ──a minute──▶ WAITING
 *
 * Nobody pays for slots that are kept, and the job may wait for its other hosts for days. */

typedef struct
{
  InfPeerId client;
  guint64 ticket;
  guint slots;
  gint64 heard_us;
  gint64 kept_until_us; /* 0: waiting */
} Place;

struct _InfWaitlist
{
  GArray *places; /* the first in line first */
  gint64 now_us;
};

InfWaitlist *
inf_waitlist_new (void)
{
  InfWaitlist *list = g_new0 (InfWaitlist, 1);

  list->places = g_array_new (FALSE, FALSE, sizeof (Place));
  return list;
}

void
inf_waitlist_free (InfWaitlist *list)
{
  if (!list)
    return;
  g_array_unref (list->places);
  g_free (list);
}

gboolean
inf_waitlist_is_empty (const InfWaitlist *list)
{
  return list->places->len == 0;
}

guint64
inf_waitlist_get_last_ticket (const InfWaitlist *list)
{
  guint n = list->places->len;

  return n > 0 ? g_array_index (list->places, Place, n - 1).ticket : 0;
}

static gboolean
is_passed_over (const InfWaitlist *list, const Place *place)
{
  return place->kept_until_us > 0 && list->now_us >= place->kept_until_us;
}

/**
 * inf_waitlist_count_ahead:
 * @client: anybody; one without a place comes last
 *
 * Returns: the slots that go to others first
 */
guint
inf_waitlist_count_ahead (const InfWaitlist *list, const InfPeerId *client)
{
  guint slots = 0;

  for (guint i = 0; i < list->places->len; i++)
    {
      const Place *place = &g_array_index (list->places, Place, i);

      if (is_passed_over (list, place))
        continue;
      if (inf_peer_id_equal (&place->client, client))
        break;
      slots += place->slots;
    }
  return slots;
}

static int
compare_places (gconstpointer a, gconstpointer b)
{
  const Place *left = a, *right = b;

  if (left->ticket != right->ticket)
    return left->ticket < right->ticket ? -1 : 1;
  return inf_peer_id_compare (&left->client, &right->client);
}

/**
 * inf_waitlist_put:
 * @client: who waits
 * @ticket: its place
 * @slots: for how many, at most what the host has; 0 takes it off the list
 * @now_us: monotonic time
 */
void
inf_waitlist_put (InfWaitlist *list, const InfPeerId *client, guint64 ticket, guint slots,
                  gint64 now_us)
{
  Place place = { .client = *client, .ticket = ticket, .slots = slots, .heard_us = now_us };

  for (guint i = 0; i < list->places->len; i++)
    {
      const Place *old = &g_array_index (list->places, Place, i);

      if (!inf_peer_id_equal (&old->client, client))
        continue;
      if (old->ticket == ticket)
        place.kept_until_us = old->kept_until_us;
      g_array_remove_index (list->places, i);
      break;
    }
  if (slots > 0)
    g_array_append_val (list->places, place);
  g_array_sort (list->places, compare_places);
}

/**
 * inf_waitlist_advance:
 * @slots_free: slots that no lease holds
 * @now_us: monotonic time
 *
 * To be called when slots or wishes change, and every few seconds.
 */
void
inf_waitlist_advance (InfWaitlist *list, guint slots_free, gint64 now_us)
{
  list->now_us = now_us;
  for (guint i = list->places->len; i-- > 0;)
    if (now_us >= g_array_index (list->places, Place, i).heard_us + INF_WAITLIST_KEEP_US)
      g_array_remove_index (list->places, i);
  for (guint i = 0; i < list->places->len; i++)
    {
      Place *place = &g_array_index (list->places, Place, i);

      if (now_us >= place->kept_until_us + INF_WAITLIST_KEEP_US)
        place->kept_until_us = 0;
      if (place->kept_until_us == 0 && slots_free > 0)
        place->kept_until_us = now_us + INF_WAITLIST_KEEP_US;
      if (!is_passed_over (list, place))
        slots_free -= MIN (slots_free, place->slots);
    }
}
