#include "grid/submit/plan/inf-host-offers.h"

#include "common/inf-error.h"
#include "grid/lease/inf-job-messages.h"
#include "grid/submit/plan/inf-job-planner.h"

/* This node's places on the waitlists of hosts, and what each of them offers it. */

#define CALL_TIMEOUT_MS 40000
#define RETRY_S 5
#define UNKNOWN_SHARE G_MAXUINT32

struct _InfHostOffers
{
  InfJobContext *context;
  GHashTable *places; /* InfPeerId → Place */
  guint64 last_ticket;
  void (*changed) (gpointer user_data);
  gpointer user_data;
};

typedef struct
{
  InfHostOffers *offers;
  InfPeerId host;
  InfSlotWish wish;
  GCancellable *cancellable; /* cancelled when the place is given up */
  guint retry_timer;
} Place;

static void
place_clear (gpointer data)
{
  g_object_unref (((Place *)data)->cancellable);
}

static void
place_unref (Place *place)
{
  g_rc_box_release_full (place, place_clear);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Place, place_unref)

static void
give_up_place (gpointer data)
{
  g_autoptr (Place) place = data;

  g_clear_handle_id (&place->retry_timer, g_source_remove);
  g_cancellable_cancel (place->cancellable);
}

/**
 * inf_host_offers_new:
 * @changed: called when a host has made another offer
 * @user_data: for @changed
 *
 * Returns: (transfer full): no offers, as nothing was wished for
 */
InfHostOffers *
inf_host_offers_new (InfJobContext *context, void (*changed) (gpointer user_data),
                     gpointer user_data)
{
  InfHostOffers *self = g_new0 (InfHostOffers, 1);

  self->context = inf_job_context_ref (context);
  self->places = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, give_up_place);
  self->changed = changed;
  self->user_data = user_data;
  return self;
}

void
inf_host_offers_free (InfHostOffers *offers)
{
  if (!offers)
    return;
  g_hash_table_unref (offers->places);
  inf_job_context_unref (offers->context);
  g_free (offers);
}

/**
 * inf_host_offers_get_share:
 * @host: a peer
 * @ret_share: (out): as in #InfSlotOffer
 *
 * Returns: whether @host has made an offer
 */
gboolean
inf_host_offers_get_share (InfHostOffers *offers, const InfPeerId *host, guint *ret_share)
{
  Place *place = g_hash_table_lookup (offers->places, host);

  if (!place || place->wish.known_share == UNKNOWN_SHARE)
    return FALSE;
  *ret_share = place->wish.known_share;
  return TRUE;
}

gboolean
inf_host_offers_is_empty (InfHostOffers *offers)
{
  return g_hash_table_size (offers->places) == 0;
}

/**
 * inf_host_offers_draw_ticket:
 *
 * Returns: the time of day, or more where hosts have told of a later ticket: a slow clock must not
 *   put this node first again and again
 */
guint64
inf_host_offers_draw_ticket (InfHostOffers *offers)
{
  offers->last_ticket = MAX (offers->last_ticket + 1, (guint64)g_get_real_time ());
  return offers->last_ticket;
}

static gboolean send_wish (gpointer data);

static void
on_offer (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Place) place = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply = inf_links_call_finish (INF_LINKS (source), result, &error);
  InfSlotOffer offer = { .share = UNKNOWN_SHARE };

  if (g_cancellable_is_cancelled (place->cancellable))
    return;
  InfHostOffers *self = place->offers;
  if (!reply || !inf_slot_offer_decode (&offer, reply, &error))
    g_debug ("a host makes no offer: %s", error->message);
  if (offer.last_ticket < (guint64)(g_get_real_time () + G_TIME_SPAN_DAY))
    self->last_ticket = MAX (self->last_ticket, offer.last_ticket);
  gboolean is_news = offer.share != place->wish.known_share;
  place->wish.known_share = offer.share;
  if (!error)
    send_wish (place);
  else if (!inf_error_is_not_found (error))
    place->retry_timer = g_timeout_add_seconds (RETRY_S, send_wish, place);
  if (is_news)
    self->changed (self->user_data);
}

static gboolean
send_wish (gpointer data)
{
  Place *place = data;
  InfJobContext *context = place->offers->context;
  g_autoptr (InfEndpoint) endpoint = inf_job_planner_endpoint (context, &place->host, NULL);
  g_autoptr (GBytes) request = inf_slot_wish_encode (&place->wish);

  place->retry_timer = 0;
  if (endpoint)
    inf_links_call_async (context->links, endpoint, INF_METHOD_SLOTS_WAIT, request, CALL_TIMEOUT_MS,
                          place->wish.slots > 0 ? place->cancellable : NULL, on_offer,
                          g_rc_box_acquire (place));
  return G_SOURCE_REMOVE;
}

/**
 * inf_host_offers_wish:
 * @host: a peer
 * @ticket: of the job that waits for it
 * @slots: for how many; 0: no job does
 *
 * Tells @host, unless it knows.
 */
void
inf_host_offers_wish (InfHostOffers *offers, const InfPeerId *host, guint64 ticket, guint slots)
{
  Place *old = g_hash_table_lookup (offers->places, host);

  if (old ? old->wish.ticket == ticket && old->wish.slots == slots : slots == 0)
    return;
  Place *place = g_rc_box_new0 (Place);
  place->offers = offers;
  place->host = *host;
  place->wish
      = (InfSlotWish){ ticket, slots, old && slots > 0 ? old->wish.known_share : UNKNOWN_SHARE };
  place->cancellable = g_cancellable_new ();
  g_hash_table_replace (offers->places, &place->host, place);
  send_wish (place);
  if (slots == 0)
    g_hash_table_remove (offers->places, host);
}
