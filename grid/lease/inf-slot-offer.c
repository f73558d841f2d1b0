#include "grid/lease/inf-slot-offer.h"

#include "grid/lease/inf-message-private.h"

#define RESERVATION_TYPE "(tuu)"
#define OFFER_TYPE "(tu)"
#define MAX_SIZE_BYTES 256

GBytes *
inf_slot_reservation_encode (const InfSlotReservation *reservation)
{
  return inf_wire_encode (INF_KIND_SLOT_RESERVATION,
                          g_variant_new (RESERVATION_TYPE, reservation->ticket, reservation->slots,
                                         reservation->known_share));
}

/**
 * inf_slot_reservation_decode:
 * @reservation: (out caller-allocates): not range-checked; unchanged on failure
 * @bytes: the untrusted data to decode
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_slot_reservation_decode (InfSlotReservation *reservation, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_SLOT_RESERVATION, G_VARIANT_TYPE (RESERVATION_TYPE), MAX_SIZE_BYTES, error);

  if (!body)
    return FALSE;
  g_variant_get (body, RESERVATION_TYPE, &reservation->ticket, &reservation->slots,
                 &reservation->known_share);
  return TRUE;
}

GBytes *
inf_slot_offer_encode (const InfSlotOffer *offer)
{
  return inf_wire_encode (INF_KIND_SLOT_OFFER,
                          g_variant_new (OFFER_TYPE, offer->last_ticket, offer->share));
}

/**
 * inf_slot_offer_decode:
 * @offer: (out caller-allocates): not range-checked; unchanged on failure
 * @bytes: the untrusted data to decode
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_slot_offer_decode (InfSlotOffer *offer, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (bytes, INF_KIND_SLOT_OFFER,
                                               G_VARIANT_TYPE (OFFER_TYPE), MAX_SIZE_BYTES, error);

  if (!body)
    return FALSE;
  g_variant_get (body, OFFER_TYPE, &offer->last_ticket, &offer->share);
  return TRUE;
}
