#include "grid/runtime/net/inf-net-protocol.h"

static gboolean
check_header (gpointer record, GError **error)
{
  const InfNetHeader *header = record;

  if (header->source_index == header->destination_index)
    return inf_field_reject (error, "the source and the destination are the same");
  return TRUE;
}

static const InfField net_header_fields[] = {
  { "job-id", INF_FIXED_BYTES (InfNetHeader, job_id) },
  { "source-index", INF_UINT32 (InfNetHeader, source_index), .min = 1,
    .max = INF_MAX_PARTICIPANTS },
  { "source-port", INF_UINT16 (InfNetHeader, source_port), .min = 1 },
  { "destination-index", INF_UINT32 (InfNetHeader, destination_index), .min = 1,
    .max = INF_MAX_PARTICIPANTS },
  { "destination-port", INF_UINT16 (InfNetHeader, destination_port), .min = 1 },
};
const InfRecordType inf_net_header_type
    = { "job network header", INF_FIELDS (InfNetHeader, net_header_fields), .max_size_bytes = 256,
        .check = check_header };

static const InfField direct_request_fields[] = {
  { "header", INF_RECORD (InfDirectRequest, header, inf_net_header_type) },
  { "token", INF_FIXED_BYTES (InfDirectRequest, token.bytes) },
  { "unencrypted", INF_BOOLEAN (InfDirectRequest, is_unencrypted) },
  { "source-key", INF_FIXED_BYTES (InfDirectRequest, source_key) },
  { "destination-key", INF_FIXED_BYTES (InfDirectRequest, destination_key) },
};
const InfRecordType inf_direct_request_type
    = { "direct socket request", INF_FIELDS (InfDirectRequest, direct_request_fields),
        .max_size_bytes = 1024 };

/* Between two hosts of a job. The timeout outlasts an outage, because the listening rank may
 * already have its end. #INF_ERROR_UNSUPPORTED means that further calls for the job are useless. */
const InfRpcMethod inf_method_net_direct = { "net.direct", &inf_direct_request_type, NULL, 120000 };

static gboolean
check_participant (gpointer record, GError **error)
{
  InfParticipant *participant = record;

  inf_peer_id_of_key (&participant->public_key, &participant->peer_id);
  if ((participant->slots == 0) != (participant->index == 1))
    return inf_field_reject (error, "a host must have slots, and the submitter must have none");
  return TRUE;
}

static const InfField participant_fields[] = {
  { "index", INF_UINT32 (InfParticipant, index) },
  { "public-key", INF_FIXED_BYTES (InfParticipant, public_key) },
  { "slots", INF_UINT32 (InfParticipant, slots), .max = INF_JOB_SPEC_MAX_SLOTS },
};
const InfRecordType inf_participant_type
    = { "job participant", INF_FIELDS (InfParticipant, participant_fields),
        .check = check_participant };

/* Returns: (transfer full): a record for a list from inf_record_list_new() */
InfParticipant *
inf_participant_new (guint index, const InfPublicKey *public_key, guint slots)
{
  InfParticipant *participant = inf_record_new (&inf_participant_type);

  participant->index = index;
  participant->public_key = *public_key;
  inf_peer_id_of_key (public_key, &participant->peer_id);
  participant->slots = slots;
  return participant;
}
