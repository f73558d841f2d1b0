#pragma once

#include "common/record/inf-record.h"

/**
 * InfSlotReservation:
 * @ticket: the job's queue number, which is the same on every host; lower numbers go first
 * @slots: the number of slots wanted; 0 cancels the reservation
 * @known_share: the number of slots that the host last offered, or %G_MAXUINT32 if unknown; the
 *   host delays its reply while that number is unchanged
 * @note: (nullable): as in #InfLeaseRequest. A standby has one reservation for each submitter
 *
 * A submitter's reservation of slots for a queued job.
 */
typedef struct
{
  guint64 ticket;
  guint32 slots;
  guint32 known_share;
  GBytes *note;
} InfSlotReservation;

/**
 * InfSlotHolder:
 * @job_name: "" if no job holds slots
 * @left_us: the rest of its time limit, which does not pass while it @is_suspended
 *
 * The job on a host that must end first. It serves only to explain a wait.
 */
typedef struct
{
  const char *job_name;
  const char *submitter_name;
  gint64 left_us;
  gboolean is_suspended;
} InfSlotHolder;

/**
 * InfSlotOffer:
 * @last_ticket: the highest queue number on the host's waitlist
 * @share: the number of slots that the submitter may hold on the host. This includes the slots it
 *   already holds, so the number stays valid if a lease is granted while the offer is in transit.
 *
 * A host's reply to an #InfSlotReservation.
 */
typedef struct
{
  guint64 last_ticket;
  guint32 share;
  InfSlotHolder holder;
} InfSlotOffer;

extern const InfRecordType inf_slot_reservation_type, inf_slot_offer_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSlotOffer, inf_record_unref)
