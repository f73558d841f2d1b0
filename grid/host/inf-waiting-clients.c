#include "grid/host/inf-waiting-clients.h"

#include "grid/host/inf-waitlist.h"
#include "grid/lease/inf-slot-offer.h"

/* The driver of a host's waitlist. A client's call stays open until there is news for it, so that
 * it hears of a free slot at once, where gossip would take a second or more. */

#define TICK_S 2
/* The client calls again, which shows that it still waits. */
#define ANSWER_WITHIN_US (INF_WAITLIST_KEEP_US / 3)

typedef struct
{
  InfLinkCall *call;
  InfSlotOffer offer;
  gint64 due_us;
} OpenCall;

struct _InfWaitingClients
{
  InfWaitlist *list;
  GHashTable *calls; /* InfPeerId → OpenCall, which is answered when it is removed */
  InfCountSlotsFunc count;
  gpointer user_data;
  guint timer;
};

static void
answer_open_call (gpointer data)
{
  g_autofree OpenCall *open = data;
  g_autoptr (GBytes) reply = inf_slot_offer_encode (&open->offer);

  inf_link_call_return (open->call, reply);
}

InfWaitingClients *
inf_waiting_clients_new (InfCountSlotsFunc count, gpointer user_data)
{
  InfWaitingClients *self = g_new0 (InfWaitingClients, 1);

  self->list = inf_waitlist_new ();
  self->calls
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, answer_open_call);
  self->count = count;
  self->user_data = user_data;
  return self;
}

void
inf_waiting_clients_free (InfWaitingClients *clients)
{
  if (!clients)
    return;
  g_clear_handle_id (&clients->timer, g_source_remove);
  g_hash_table_unref (clients->calls);
  inf_waitlist_free (clients->list);
  g_free (clients);
}

/* As inf_waitlist_count_ahead(). */
guint
inf_waiting_clients_count_ahead (InfWaitingClients *clients, const InfPeerId *client)
{
  return inf_waitlist_count_ahead (clients->list, client);
}

static gboolean
on_tick (gpointer user_data)
{
  InfWaitingClients *self = user_data;

  self->timer = 0;
  inf_waiting_clients_offer (self);
  return G_SOURCE_REMOVE;
}

/**
 * inf_waiting_clients_offer:
 * @clients: those of a host whose slots or leases may have changed
 *
 * Answers each client whose share differs from what it knows.
 */
void
inf_waiting_clients_offer (InfWaitingClients *clients)
{
  gint64 now_us = g_get_monotonic_time ();
  GHashTableIter iter;
  gpointer client, value;

  inf_waitlist_advance (clients->list, clients->count (NULL, clients->user_data), now_us);
  g_hash_table_iter_init (&iter, clients->calls);
  while (g_hash_table_iter_next (&iter, &client, &value))
    {
      OpenCall *open = value;
      guint slots = clients->count (client, clients->user_data);
      guint share = slots - MIN (slots, inf_waitlist_count_ahead (clients->list, client));

      if (share == open->offer.share && now_us < open->due_us)
        continue;
      open->offer = (InfSlotOffer){ inf_waitlist_get_last_ticket (clients->list), share };
      g_hash_table_iter_remove (&iter);
    }
  if (clients->timer == 0
      && (!inf_waitlist_is_empty (clients->list) || g_hash_table_size (clients->calls) > 0))
    clients->timer = g_timeout_add_seconds (TICK_S, on_tick, clients);
}

/**
 * inf_waiting_clients_serve:
 * @clients: those of a host
 * @call: (transfer full): brings an #InfSlotWish, which replaces the caller's last one
 * @max_slots: the most that the host would lend to the caller
 */
void
inf_waiting_clients_serve (InfWaitingClients *clients, InfLinkCall *call, guint max_slots)
{
  const InfPeerId *client = inf_link_call_get_peer_id (call);
  gint64 now_us = g_get_monotonic_time ();
  g_autoptr (GError) error = NULL;
  InfSlotWish wish;

  if (!inf_slot_wish_decode (&wish, inf_link_call_get_request (call), &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  OpenCall *open = g_new0 (OpenCall, 1);
  open->call = call;
  open->offer.share = wish.known_share;
  open->due_us = now_us + ANSWER_WITHIN_US;
  g_hash_table_replace (clients->calls, inf_peer_id_copy (client), open);
  inf_waitlist_put (clients->list, client, wish.ticket, MIN (wish.slots, max_slots), now_us);
  inf_waiting_clients_offer (clients);
}

/**
 * inf_waiting_clients_forget:
 * @clients: those of a host
 * @client: a peer that is gone; nothing is kept for it any more
 */
void
inf_waiting_clients_forget (InfWaitingClients *clients, const InfPeerId *client)
{
  g_hash_table_remove (clients->calls, client);
  inf_waitlist_put (clients->list, client, 0, 0, g_get_monotonic_time ());
  inf_waiting_clients_offer (clients);
}
