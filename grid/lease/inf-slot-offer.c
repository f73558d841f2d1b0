#include "grid/lease/inf-slot-offer.h"

static const InfField slot_reservation_fields[] = {
  { "ticket", INF_UINT64 (InfSlotReservation, ticket) },
  { "slots", INF_UINT32 (InfSlotReservation, slots) },
  { "known-share", INF_UINT32 (InfSlotReservation, known_share) },
};
const InfRecordType inf_slot_reservation_type
    = { "slot reservation", INF_FIELDS (InfSlotReservation, slot_reservation_fields),
        .max_size_bytes = 256 };

static const InfField slot_offer_fields[] = {
  { "last-ticket", INF_UINT64 (InfSlotOffer, last_ticket) },
  { "share", INF_UINT32 (InfSlotOffer, share) },
};
const InfRecordType inf_slot_offer_type
    = { "slot offer", INF_FIELDS (InfSlotOffer, slot_offer_fields), .max_size_bytes = 256 };
