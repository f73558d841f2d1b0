#include "grid/lease/inf-lease-ticket.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-signed.h"

#include <string.h>

static const InfField ticket_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeaseTicket, lease_id) },
  { "payer", INF_FIXED_BYTES (InfLeaseTicket, payer) },
  { "reader", INF_FIXED_BYTES (InfLeaseTicket, reader) },
};
static const InfRecordType ticket_type
    = { "reader ticket", INF_FIELDS (InfLeaseTicket, ticket_fields), .max_size_bytes = 512 };

/* Returns: (transfer full): the signed ticket, which is valid as long as the lease exists */
GBytes *
inf_lease_ticket_sign (const InfKeypair *payer, const guint8 *lease_id, const InfPeerId *reader)
{
  InfLeaseTicket ticket = { .payer = *inf_keypair_get_public_key (payer), .reader = *reader };

  memcpy (ticket.lease_id, lease_id, sizeof ticket.lease_id);
  return inf_signed_encode (&ticket_type, &ticket, payer);
}

/**
 * inf_lease_ticket_verify:
 * @ticket: untrusted
 * @reader: the node that presents the ticket
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CORRUPT for a bad signature, or
 *   #INF_ERROR_DENIED if the ticket is not for @reader
 *
 * Returns: (transfer full) (nullable): the content. The caller must check that its payer is the one
 *   of the lease
 */
InfLeaseTicket *
inf_lease_ticket_verify (GBytes *ticket, const InfPeerId *reader, GError **error)
{
  g_autoptr (InfLeaseTicket) read = inf_signed_decode (&ticket_type, ticket, error);

  if (!read)
    return NULL;
  if (!inf_signed_is_from (&ticket_type, ticket, &read->payer))
    {
      inf_error_set (error, INF_ERROR_CORRUPT, "the ticket is not signed by its payer");
      return NULL;
    }
  if (!inf_peer_id_equal (&read->reader, reader))
    {
      inf_error_set (error, INF_ERROR_DENIED, "the ticket names another node");
      return NULL;
    }
  return g_steal_pointer (&read);
}
