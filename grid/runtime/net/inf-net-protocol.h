#pragma once

#include "common/record/inf-record.h"
#include "discovery/rpc/inf-rpc.h"
#include "grid/runtime/seal/inf-seal-protocol.h"
#include "libinfinity/spec/inf-job-id.h"
#include "libinfinity/spec/inf-job-spec.h"

/* The service of the channels that carry TCP connections. Their header is an #InfNetHeader. */
#define INF_SERVICE_NET "infinity-net"

#define INF_MAX_PARTICIPANTS (INF_JOB_SPEC_MAX_NODES + 1)

/**
 * InfParticipant:
 * @index: the node's number in the job's virtual network; the submitter is 1 and hosts
 *   start at 2
 * @peer_id: the SHA-256 of @public_key
 * @slots: the number of leased slots; 0 for the submitter's entry
 *
 * One node that takes part in a job.
 */
typedef struct
{
  guint index;
  InfPeerId peer_id;
  InfPublicKey public_key;
  guint slots;
} InfParticipant;

/**
 * InfNetHeader:
 * @job_id: together with @destination_index, identifies one lease of the receiver
 * @source_index: the connecting node's number in the job's virtual network, counted from 1
 * @destination_index: the listening node's number in that network
 *
 * The header that opens an `infinity-net` channel, which carries one TCP connection between two
 * sandboxes of a job. The receiver must check that the sender really is the source participant.
 */
typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  guint source_index;
  guint16 source_port;
  guint destination_index;
  guint16 destination_port;
} InfNetHeader;

/**
 * InfDirectRequest:
 * @is_unencrypted: must agree with what the submitter has told the receiver
 * @source_key: encrypts the data from the source
 *
 * The body of `net.direct`, which offers the socket of @token as the connection in @header.
 */
typedef struct
{
  InfNetHeader header;
  InfSocketToken token;
  gboolean is_unencrypted;
  guint8 source_key[INF_SEAL_KEY_BYTES];
  guint8 destination_key[INF_SEAL_KEY_BYTES];
} InfDirectRequest;

extern const InfRecordType inf_participant_type, inf_net_header_type, inf_direct_request_type;
extern const InfRpcMethod inf_method_net_direct;

InfParticipant *inf_participant_new (guint index, const InfPublicKey *public_key, guint slots);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfNetHeader, inf_record_unref)
