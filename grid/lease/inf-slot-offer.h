#pragma once

#include <glib.h>

/**
 * InfSlotReservation:
 * @ticket: the job's position in the queue, the same on every host; lower tickets go first
 * @slots: the number of slots wanted; 0 cancels the reservation
 * @known_share: the last offered share, or %G_MAXUINT32 if unknown; the host delays its reply while
 *   the share is unchanged
 *
 * A submitter's reservation of slots for a queued job.
 */
typedef struct
{
  guint64 ticket;
  guint32 slots;
  guint32 known_share;
} InfSlotReservation;

/**
 * InfSlotOffer:
 * @last_ticket: the highest ticket on the host's waitlist
 * @share: the slots that the submitter may hold on the host. This includes those it already holds,
 *   so the number stays valid if a lease is granted while the offer is in transit.
 */
typedef struct
{
  guint64 last_ticket;
  guint32 share;
} InfSlotOffer;

GBytes *inf_slot_reservation_encode (const InfSlotReservation *reservation);
gboolean inf_slot_reservation_decode (InfSlotReservation *reservation, GBytes *bytes,
                                      GError **error);
GBytes *inf_slot_offer_encode (const InfSlotOffer *offer);
gboolean inf_slot_offer_decode (InfSlotOffer *offer, GBytes *bytes, GError **error);
