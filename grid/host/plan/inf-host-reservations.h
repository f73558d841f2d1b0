#pragma once

#include "discovery/rpc/inf-rpc.h"
#include "grid/host/inf-lease-table.h"
#include "grid/lease/inf-lease-request.h"

/* Here and on the waitlist, a submitter is identified by the id of its #InfTenant. */
typedef struct _InfHostReservations InfHostReservations;

/**
 * InfCountSlotsFunc:
 * @submitter: (nullable): slots leased to this submitter are counted as free
 *
 * Returns: the number of free slots
 */
typedef guint (*InfCountSlotsFunc) (const InfPeerId *submitter, gpointer user_data);

InfHostReservations *inf_host_reservations_new (InfLeaseTable *leases, InfCountSlotsFunc count,
                                                gpointer user_data);
void inf_host_reservations_free (InfHostReservations *reservations);

guint inf_host_reservations_count_ahead (InfHostReservations *reservations,
                                         const InfPeerId *submitter,
                                         const InfLeaseRequest *request);

void inf_host_reservations_serve (InfHostReservations *reservations, InfRpcCall *call,
                                  const InfTenant *tenant, guint max_slots);
void inf_host_reservations_forget (InfHostReservations *reservations, const InfPeerId *payer);
void inf_host_reservations_set_exempt (InfHostReservations *reservations,
                                       const InfPeerId *submitter);
void inf_host_reservations_offer (InfHostReservations *reservations);
