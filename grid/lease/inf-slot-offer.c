#include "grid/lease/inf-slot-offer.h"

#include "grid/lease/inf-lease-times.h"
#include "grid/lease/inf-standby-note.h"

static const InfField slot_reservation_fields[] = {
  { "ticket", INF_UINT64 (InfSlotReservation, ticket) },
  { "slots", INF_UINT32 (InfSlotReservation, slots) },
  { "known-share", INF_UINT32 (InfSlotReservation, known_share) },
  { "note", INF_BYTES (InfSlotReservation, note), .max = INF_STANDBY_NOTE_MAX_SIZE_BYTES,
    .flags = INF_FIELD_NULLABLE | INF_FIELD_OPTIONAL },
};
const InfRecordType inf_slot_reservation_type
    = { "slot reservation", INF_FIELDS (InfSlotReservation, slot_reservation_fields),
        .max_size_bytes = 1024 };

static const InfField slot_offer_fields[] = {
  { "last-ticket", INF_UINT64 (InfSlotOffer, last_ticket) },
  { "share", INF_UINT32 (InfSlotOffer, share) },
  { "holder-job", INF_STRING (InfSlotOffer, holder.job_name), .max = 256,
    .flags = INF_FIELD_SANITIZED | INF_FIELD_OPTIONAL },
  { "holder-submitter", INF_STRING (InfSlotOffer, holder.submitter_name), .max = 256,
    .flags = INF_FIELD_SANITIZED | INF_FIELD_OPTIONAL },
  { "holder-left-us", INF_INT64 (InfSlotOffer, holder.left_us), .max = INF_LEASE_MAX_DURATION_US,
    .flags = INF_FIELD_OPTIONAL },
  { "holder-suspended", INF_BOOLEAN (InfSlotOffer, holder.is_suspended),
    .flags = INF_FIELD_OPTIONAL },
};
const InfRecordType inf_slot_offer_type
    = { "slot offer", INF_FIELDS (InfSlotOffer, slot_offer_fields), .max_size_bytes = 1024 };
