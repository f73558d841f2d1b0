#include "grid/lease/inf-slot-offer.h"

#include "grid/lease/inf-message-private.h"

#define WISH_TYPE "(tuu)"
#define OFFER_TYPE "(tu)"
#define MAX_SIZE_BYTES 256

/**
 * inf_slot_wish_encode:
 * @wish: what to say
 *
 * Returns: (transfer full): the wish as it travels
 */
GBytes *
inf_slot_wish_encode (const InfSlotWish *wish)
{
  return inf_wire_encode (INF_KIND_SLOT_WISH,
                          g_variant_new (WISH_TYPE, wish->ticket, wish->slots, wish->known_share));
}

/**
 * inf_slot_wish_decode:
 * @wish: (out caller-allocates): any numbers; left alone on failure
 * @bytes: from anyone
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_slot_wish_decode (InfSlotWish *wish, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (bytes, INF_KIND_SLOT_WISH,
                                               G_VARIANT_TYPE (WISH_TYPE), MAX_SIZE_BYTES, error);

  if (!body)
    return FALSE;
  g_variant_get (body, WISH_TYPE, &wish->ticket, &wish->slots, &wish->known_share);
  return TRUE;
}

/**
 * inf_slot_offer_encode:
 * @offer: what to say
 *
 * Returns: (transfer full): the offer as it travels
 */
GBytes *
inf_slot_offer_encode (const InfSlotOffer *offer)
{
  return inf_wire_encode (INF_KIND_SLOT_OFFER,
                          g_variant_new (OFFER_TYPE, offer->last_ticket, offer->share));
}

/**
 * inf_slot_offer_decode:
 * @offer: (out caller-allocates): any numbers; left alone on failure
 * @bytes: from anyone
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
