#include "grid/submit/plan/inf-host-offers.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/submit/plan/inf-job-planner.h"

/* Tracks this node's entries on the waitlists of hosts, and the slots that each host offers. */

#define RETRY_S inf_clock_scale_timeout (5)
#define UNKNOWN_SHARE G_MAXUINT32

struct _InfHostOffers
{
  InfJobContext *context;
  GHashTable *entries; /* InfPeerId → WaitlistEntry */
  guint64 last_ticket;
  InfOfferChangedFunc changed;
  gpointer user_data;
};

typedef struct
{
  InfHostOffers *offers;
  InfPeerId host;
  InfSlotReservation wanted;
  GCancellable *cancellable; /* cancelled when the entry is removed */
  guint retry_timer;
  InfCause *holder; /* from the last offer, or NULL */
} WaitlistEntry;

static void
entry_clear (gpointer data)
{
  inf_record_unref (((WaitlistEntry *)data)->holder);
  g_object_unref (((WaitlistEntry *)data)->cancellable);
}

static void
entry_unref (WaitlistEntry *entry)
{
  g_rc_box_release_full (entry, entry_clear);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (WaitlistEntry, entry_unref)

static void
remove_entry (gpointer data)
{
  g_autoptr (WaitlistEntry) entry = data;

  g_clear_handle_id (&entry->retry_timer, g_source_remove);
  g_cancellable_cancel (entry->cancellable);
}

/**
 * inf_host_offers_new:
 * @changed: called when a host's offer changes
 *
 * Returns: (transfer full): an empty set of offers
 */
InfHostOffers *
inf_host_offers_new (InfJobContext *context, InfOfferChangedFunc changed, gpointer user_data)
{
  InfHostOffers *self = g_new0 (InfHostOffers, 1);

  self->context = inf_job_context_ref (context);
  self->entries = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, remove_entry);
  self->changed = changed;
  self->user_data = user_data;
  return self;
}

void
inf_host_offers_free (InfHostOffers *offers)
{
  if (!offers)
    return;
  g_hash_table_unref (offers->entries);
  inf_job_context_unref (offers->context);
  g_free (offers);
}

/**
 * inf_host_offers_get_share:
 * @ret_share: (out): the number of slots that this node may hold on @host, including those it
 *   already holds
 *
 * Returns: whether @host has made an offer
 */
gboolean
inf_host_offers_get_share (InfHostOffers *offers, const InfPeerId *host, guint *ret_share)
{
  WaitlistEntry *entry = g_hash_table_lookup (offers->entries, host);

  if (!entry || entry->wanted.known_share == UNKNOWN_SHARE)
    return FALSE;
  *ret_share = entry->wanted.known_share;
  return TRUE;
}

/* Returns: (transfer none) (nullable): the job on @host that must end first, as an
 *   %INF_CAUSE_SLOTS_HELD */
InfCause *
inf_host_offers_get_holder (InfHostOffers *offers, const InfPeerId *host)
{
  WaitlistEntry *entry = g_hash_table_lookup (offers->entries, host);

  return entry ? entry->holder : NULL;
}

gboolean
inf_host_offers_is_empty (InfHostOffers *offers)
{
  return g_hash_table_size (offers->entries) == 0;
}

/**
 * inf_host_offers_draw_ticket:
 *
 * Returns: a new queue number (ticket) for the hosts' waitlists, where lower numbers go first. The
 *   number is the wall-clock time, but higher than any number that hosts have reported, so that a
 *   slow clock cannot keep this node first in line
 */
guint64
inf_host_offers_draw_ticket (InfHostOffers *offers)
{
  offers->last_ticket = MAX (offers->last_ticket + 1, (guint64)g_get_real_time ());
  return offers->last_ticket;
}

static gboolean send_request (gpointer data);

static InfCause *
describe_holder (const InfSlotHolder *holder)
{
  gint64 end_minute = (g_get_real_time () + holder->left_us) / G_TIME_SPAN_MINUTE + 1;

  return inf_cause_copy (&(InfCause){
      INF_CAUSE_SLOTS_HELD, .program = holder->job_name, .other = holder->submitter_name,
      .time_unix_us = holder->is_suspended ? 0 : end_minute * G_TIME_SPAN_MINUTE });
}

static void
on_offer (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (WaitlistEntry) entry = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfSlotOffer) reply = NULL;
  InfSlotOffer offer = { .share = UNKNOWN_SHARE };

  if (g_cancellable_is_cancelled (entry->cancellable))
    return;
  InfHostOffers *self = entry->offers;
  if (inf_rpc_call_finish (result, &reply, &error))
    offer = *reply;
  else
    g_debug ("cannot get a slot offer from a host: %s", error->message);
  if (offer.last_ticket < (guint64)(g_get_real_time () + G_TIME_SPAN_DAY))
    self->last_ticket = MAX (self->last_ticket, offer.last_ticket);
  g_clear_pointer (&entry->holder, inf_record_unref);
  if (reply && *offer.holder.job_name)
    entry->holder = describe_holder (&offer.holder);
  gboolean has_changed = offer.share != entry->wanted.known_share || entry->holder;
  gboolean has_grown = !error && offer.share > entry->wanted.known_share;
  entry->wanted.known_share = offer.share;
  if (!error)
    send_request (entry);
  else if (!inf_error_is_not_found (error))
    entry->retry_timer = g_timeout_add_seconds (RETRY_S, send_request, entry);
  if (has_changed)
    self->changed (&entry->host, has_grown, self->user_data);
}

static gboolean
send_request (gpointer data)
{
  WaitlistEntry *entry = data;
  InfJobContext *context = entry->offers->context;
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (context->gossip, &entry->host);

  entry->retry_timer = 0;
  entry->wanted.note = context->note; /* borrowed */
  if (info)
    inf_rpc_call_async (context->links, &entry->host, &inf_method_slots_wait, &entry->wanted,
                        entry->wanted.slots > 0 ? entry->cancellable : NULL, on_offer,
                        g_rc_box_acquire (entry));
  return G_SOURCE_REMOVE;
}

/**
 * inf_host_offers_request:
 * @ticket: the queue number of the job that is waiting for @host
 * @slots: the number of slots needed, or 0 to leave the waitlist
 *
 * Updates this node's entry on the waitlist of @host, if the entry has changed.
 */
void
inf_host_offers_request (InfHostOffers *offers, const InfPeerId *host, guint64 ticket, guint slots)
{
  WaitlistEntry *old = g_hash_table_lookup (offers->entries, host);

  if (old ? old->wanted.ticket == ticket && old->wanted.slots == slots : slots == 0)
    return;
  WaitlistEntry *entry = g_rc_box_new0 (WaitlistEntry);
  entry->offers = offers;
  entry->host = *host;
  entry->wanted
      = (InfSlotReservation){ ticket, slots,
                              old && slots > 0 ? old->wanted.known_share : UNKNOWN_SHARE };
  entry->holder = old ? g_steal_pointer (&old->holder) : NULL;
  entry->cancellable = g_cancellable_new ();
  g_hash_table_replace (offers->entries, &entry->host, entry);
  send_request (entry);
  if (slots == 0)
    g_hash_table_remove (offers->entries, host);
}
