#pragma once

#include <glib.h>

/**
 * InfSlotWish:
 * @ticket: the waiting job's place in line, the same at every host; lower ones come first
 * @slots: how many it waits for; 0: the client waits no more
 * @known_share: the answer is held back while the offer has this share; %G_MAXUINT32: none is known
 *
 * What a client tells a host that one of its jobs waits for.
 */
typedef struct
{
  guint64 ticket;
  guint32 slots;
  guint32 known_share;
} InfSlotWish;

/**
 * InfSlotOffer:
 * @last_ticket: the highest of all who wait there
 * @share: slots that the client may hold there, including those that it does. So its own leases,
 *   which may cross this message on their way, don't change it
 */
typedef struct
{
  guint64 last_ticket;
  guint32 share;
} InfSlotOffer;

GBytes *inf_slot_wish_encode (const InfSlotWish *wish);
gboolean inf_slot_wish_decode (InfSlotWish *wish, GBytes *bytes, GError **error);
GBytes *inf_slot_offer_encode (const InfSlotOffer *offer);
gboolean inf_slot_offer_decode (InfSlotOffer *offer, GBytes *bytes, GError **error);
