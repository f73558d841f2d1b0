#pragma once

#include "common/record/inf-record.h"
#include "discovery/identity/inf-keypair.h"
#include "libinfinity/spec/inf-job-id.h"

/**
 * InfLeaseTicket:
 * @payer: the node that requested the lease, and signs the ticket
 * @reader: may follow and stop the lease and download its outputs, but not pay or close it
 *
 * The content of the ticket that a reader presents in `lease.admit`.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfPublicKey payer;
  InfPeerId reader;
} InfLeaseTicket;

GBytes *inf_lease_ticket_sign (const InfKeypair *payer, const guint8 *lease_id,
                               const InfPeerId *reader);
InfLeaseTicket *inf_lease_ticket_verify (GBytes *ticket, const InfPeerId *reader, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseTicket, inf_record_unref)
