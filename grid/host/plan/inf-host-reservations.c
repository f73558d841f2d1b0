#include "grid/host/plan/inf-host-reservations.h"

#include "grid/host/plan/inf-waitlist.h"
#include "grid/lease/inf-slot-offer.h"

/* Tells waiting submitters when this host has slots for them, by long polling. A submitter's
 * request stays open until the number of slots available to it (its share) changes, so it learns
 * of a free slot at once. Gossip would take a second or more. */

#define TICK_S 2
/* The longest time that a submitter's request is held open. The reply makes the submitter send a
 * new request, which proves that it is still waiting. */
#define REPLY_WITHIN_US (INF_WAITLIST_TIMEOUT_US / 3)

typedef struct
{
  InfRpcCall *call;
  InfSlotOffer offer;
  gint64 due_us;
} OpenCall;

struct _InfHostReservations
{
  InfLeaseTable *leases;
  char *holder_name;            /* in the last offers */
  gboolean is_holder_suspended; /* likewise */
  InfWaitlist *list;
  GHashTable *calls;  /* InfPeerId → OpenCall; removal sends the reply */
  GHashTable *payers; /* the id of each tenant that has waited → its payer, while connected */
  const InfPeerId *exempt; /* never waits behind others; or NULL */
  InfCountSlotsFunc count;
  gpointer user_data;
  guint timer;
};

static void
reply_to_open_call (gpointer data)
{
  g_autofree OpenCall *open = data;

  inf_rpc_return (open->call, &open->offer);
}

InfHostReservations *
inf_host_reservations_new (InfLeaseTable *leases, InfCountSlotsFunc count, gpointer user_data)
{
  InfHostReservations *self = g_new0 (InfHostReservations, 1);

  self->leases = leases;
  self->list = inf_waitlist_new (leases->quotas);
  self->calls
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, reply_to_open_call);
  self->payers = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  self->count = count;
  self->user_data = user_data;
  return self;
}

void
inf_host_reservations_free (InfHostReservations *reservations)
{
  if (!reservations)
    return;
  g_clear_handle_id (&reservations->timer, g_source_remove);
  g_hash_table_unref (reservations->calls);
  g_hash_table_unref (reservations->payers);
  inf_waitlist_free (reservations->list);
  g_free (reservations->holder_name);
  g_free (reservations);
}

/* @submitter: (nullable): skips the waitlist from now on; borrowed until the next call */
void
inf_host_reservations_set_exempt (InfHostReservations *reservations, const InfPeerId *submitter)
{
  reservations->exempt = submitter;
}

static gboolean
is_exempt (InfHostReservations *self, const InfPeerId *submitter)
{
  return self->exempt && inf_peer_id_equal (self->exempt, submitter);
}

/* Returns: the number of slots that @request must leave to waiting submitters */
guint
inf_host_reservations_count_ahead (InfHostReservations *reservations, const InfPeerId *submitter,
                                   const InfLeaseRequest *request)
{
  if (is_exempt (reservations, submitter))
    return 0;
  if (request->array_id)
    return inf_waitlist_hold_back_batch (reservations->list, submitter, request->slice_us);
  return inf_waitlist_count_ahead (reservations->list, submitter);
}

/* The result borrows from a lease. */
static InfSlotHolder
find_holder (InfHostReservations *self)
{
  InfSlotHolder holder = { 0 };

  for (guint i = 0; i < self->leases->all->len; i++)
    {
      InfHostLease *lease = self->leases->all->pdata[i];

      if (!inf_host_lease_holds_slots (lease))
        continue;
      guint64 served_ms = inf_meter_host_get_served_ms (inf_host_lease_get_parts (lease)->meter,
                                                        g_get_monotonic_time ());
      gint64 left_us = inf_lease_get_time_limit_us (inf_host_lease_get_lease (lease))
                       - (gint64)served_ms * G_TIME_SPAN_MILLISECOND;
      gboolean is_suspended = inf_host_lease_get_suspension (lease).reason != INF_SUSPENSION_NONE;
      gboolean ends_earlier
          = is_suspended == holder.is_suspended ? left_us < holder.left_us : !is_suspended;
      if (!holder.job_name || ends_earlier)
        holder = (InfSlotHolder){ inf_host_lease_get_job_name (lease),
                                  inf_host_lease_get_submitter_name (lease), MAX (left_us, 0),
                                  is_suspended };
    }
  return holder;
}

static gboolean
on_tick (gpointer user_data)
{
  InfHostReservations *self = user_data;

  self->timer = 0;
  inf_host_reservations_offer (self);
  return G_SOURCE_REMOVE;
}

/**
 * inf_host_reservations_offer:
 *
 * Replies to each waiting submitter for which the number of available slots has changed. Call this
 * whenever slots or leases change.
 */
void
inf_host_reservations_offer (InfHostReservations *reservations)
{
  gint64 now_us = g_get_monotonic_time ();
  GHashTableIter iter;
  gpointer submitter, value;
  InfSlotHolder holder = find_holder (reservations);
  gboolean has_new_holder = g_strcmp0 (holder.job_name, reservations->holder_name) != 0
                            || holder.is_suspended != reservations->is_holder_suspended;

  inf_set_string (&reservations->holder_name, g_strdup (holder.job_name));
  reservations->is_holder_suspended = holder.is_suspended;
  inf_waitlist_advance (reservations->list, reservations->count (NULL, reservations->user_data),
                        now_us);
  for (guint i = 0; i < reservations->leases->all->len; i++)
    {
      InfHostLease *lease = reservations->leases->all->pdata[i];

      inf_host_lease_set_contended (
          lease,
          inf_waitlist_has_other (reservations->list, &inf_host_lease_get_tenant (lease)->id));
    }
  g_hash_table_iter_init (&iter, reservations->calls);
  while (g_hash_table_iter_next (&iter, &submitter, &value))
    {
      OpenCall *open = value;
      guint slots = reservations->count (submitter, reservations->user_data);
      guint ahead = inf_waitlist_count_ahead (reservations->list, submitter);
      guint share = is_exempt (reservations, submitter) ? slots : slots - MIN (slots, ahead);

      if (share == open->offer.share && !has_new_holder && now_us < open->due_us)
        continue;
      open->offer
          = (InfSlotOffer){ inf_waitlist_get_last_ticket (reservations->list), share, holder };
      g_hash_table_iter_remove (&iter);
    }
  if (reservations->timer == 0
      && (!inf_waitlist_is_empty (reservations->list)
          || g_hash_table_size (reservations->calls) > 0))
    reservations->timer = g_timeout_add_seconds (TICK_S, on_tick, reservations);
}

/**
 * inf_host_reservations_serve:
 * @call: (transfer full): carries an #InfSlotReservation, which replaces the previous one of
 * @tenant
 * @max_slots: the most slots that the host would grant to the caller
 */
void
inf_host_reservations_serve (InfHostReservations *reservations, InfRpcCall *call,
                             const InfTenant *tenant, guint max_slots)
{
  const InfPeerId *submitter = &tenant->id;
  gint64 now_us = g_get_monotonic_time ();
  const InfSlotReservation *reservation = inf_rpc_get_request (call);
  OpenCall *open = g_new0 (OpenCall, 1);

  open->call = call;
  open->offer.share = reservation->known_share;
  open->due_us = now_us + REPLY_WITHIN_US;
  g_hash_table_replace (reservations->calls, inf_peer_id_copy (submitter), open);
  g_hash_table_replace (reservations->payers, inf_peer_id_copy (submitter),
                        inf_peer_id_copy (&tenant->payer));
  inf_waitlist_put (reservations->list, submitter, reservation->ticket,
                    MIN (reservation->slots, max_slots), now_us);
  inf_host_reservations_offer (reservations);
}

/**
 * inf_host_reservations_forget:
 *
 * Cancels the reservations of a node that has disconnected, including those as a standby.
 */
void
inf_host_reservations_forget (InfHostReservations *reservations, const InfPeerId *payer)
{
  GHashTableIter iter;
  gpointer submitter, its_payer;

  g_hash_table_iter_init (&iter, reservations->payers);
  while (g_hash_table_iter_next (&iter, &submitter, &its_payer))
    {
      if (!inf_peer_id_equal (its_payer, payer))
        continue;
      g_hash_table_remove (reservations->calls, submitter);
      inf_waitlist_put (reservations->list, submitter, 0, 0, g_get_monotonic_time ());
      g_hash_table_iter_remove (&iter);
    }
  inf_host_reservations_offer (reservations);
}
