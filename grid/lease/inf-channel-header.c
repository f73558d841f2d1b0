#include "grid/lease/inf-channel-header.h"

#include "grid/lease/inf-message-private.h"

#define NET_TYPE "(ayuquq)"
#define NET_MAX_SIZE_BYTES 256

GBytes *
inf_net_header_encode (const InfNetHeader *header)
{
  return inf_wire_encode (
      INF_KIND_NET_HEADER,
      g_variant_new ("(@ayuquq)",
                     inf_wire_variant_from_data (header->job_id, sizeof header->job_id),
                     header->source_index, (guint16)header->source_port, header->destination_index,
                     (guint16)header->destination_port));
}

/**
 * inf_net_header_decode:
 * @header: (out caller-allocates): the decoded message; unchanged on failure
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Decodes untrusted bytes. On success, the two indices are in range and differ. The caller must
 * check that the sender really is the source participant.
 */
gboolean
inf_net_header_decode (InfNetHeader *header, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_NET_HEADER, G_VARIANT_TYPE (NET_TYPE), NET_MAX_SIZE_BYTES, error);
  g_autoptr (GVariant) id = NULL;
  InfNetHeader found;
  guint16 source_port, destination_port;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@ayuquq)", &id, &found.source_index, &source_port,
                 &found.destination_index, &destination_port);
  if (!inf_message_get_fixed (id, found.job_id, sizeof found.job_id, "job id", error))
    return FALSE;
  if (found.source_index < 1 || found.source_index > INF_LEASE_MAX_PARTICIPANTS
      || found.destination_index < 1 || found.destination_index > INF_LEASE_MAX_PARTICIPANTS
      || found.source_index == found.destination_index || source_port == 0 || destination_port == 0)
    return inf_message_invalid (error, "invalid source or destination for a job network stream");
  found.source_port = source_port;
  found.destination_port = destination_port;
  *header = found;
  return TRUE;
}
