#pragma once

#include "grid/lease/inf-channel-header.h"
#include "grid/lease/inf-lease-control.h"
#include "grid/lease/inf-lease-outputs.h"
#include "grid/lease/inf-lease-prepare.h"
#include "grid/lease/inf-slot-offer.h"

/* The messages between a job's submitter and its hosts. Decoders accept untrusted bytes and fill
 * in their struct only if the whole message is valid. Each method below is annotated as
 * "request → reply". If no reply is listed, the reply is empty. */

#define INF_METHOD_LEASE_PREFIX "lease."
#define INF_METHOD_LEASE_REQUEST "lease.request" /* InfLeaseRequest → InfLease */
#define INF_METHOD_LEASE_PREPARE "lease.prepare" /* InfLeasePrepare → a message without fields */
#define INF_METHOD_LEASE_PAY "lease.pay"         /* InfLeasePayload (voucher) → InfLeasePaid */
#define INF_METHOD_LEASE_CHECK "lease.check"     /* lease id → InfLeaseChecked */
#define INF_METHOD_LEASE_STOP "lease.stop"       /* InfLeaseStop → InfLeaseStopped */
#define INF_METHOD_LEASE_TERMINATE "lease.terminate" /* lease id; replies after the exit */
#define INF_METHOD_LEASE_OUTPUTS "lease.outputs"     /* lease id → InfLeaseOutputs */
#define INF_METHOD_LEASE_PROGRESS "lease.progress"   /* lease id → InfLeaseProgress */
#define INF_METHOD_LEASE_BROWSE "lease.browse"       /* InfLeaseBrowse → file list or file data */
#define INF_METHOD_LEASE_CLOSE "lease.close"         /* InfLeasePayload (final payment) */
#define INF_METHOD_LEASE_RELEASE                                                                   \
  "lease.release" /* takes a job id; frees that job's unused leases */

/* Sent after lease.request has failed with INF_ERROR_NEEDS_APPROVAL. It works like lease.request,
 * but asks the host's owner and replies after the decision. Cancelling the call withdraws the
 * request. */
#define INF_METHOD_LEASE_ASK_OWNER "lease.ask-owner"

/* Sent to the job's other hosts when an owner reclaims a host. It works like lease.terminate,
 * but takes a job id. */
#define INF_METHOD_LEASE_NOTICE "lease.notice"

/* These methods make no commitments, so their replies do not wait for state to be saved to disk. */
#define INF_METHOD_SLOTS_WAIT "slots.wait" /* InfSlotReservation → InfSlotOffer */
#define INF_METHOD_JOB_STATUS "job.status" /* InfLeaseStatus → InfLeaseUsage */
#define INF_METHOD_HOST_PING "host.ping"   /* host to host; no payload */

/* Sent from a host to the submitter. */
#define INF_METHOD_SOFTWARE_FILES "software.files" /* InfSoftwareRequest → InfJobObject */

/* How long a submitter waits for the reply to lease.check. The host's pings time out sooner, so
 * that it can report which participant is unreachable. */
#define INF_LEASE_CHECK_TIMEOUT_MS 25000

/* Message kinds for inf_wire_encode(). This module uses 100 to 129, 141 to 149 and 230 to 239. */
#define INF_KIND_LEASE_PREPARE 100
#define INF_KIND_LEASE_PREPARED 101
#define INF_KIND_LEASE_PAY 102
#define INF_KIND_LEASE_PAID 103
#define INF_KIND_LEASE_CHECK 104
#define INF_KIND_LEASE_STOP 105
#define INF_KIND_LEASE_OUTPUTS_REQUEST 106
#define INF_KIND_LEASE_OUTPUTS 107
#define INF_KIND_LEASE_CLOSE 108
#define INF_KIND_LEASE_STOPPED 109
#define INF_KIND_EXEC_HEADER 110
#define INF_KIND_NET_HEADER 111
#define INF_KIND_LEASE_OUTPUTS_SIGNED 112
#define INF_KIND_LEASE_RELEASE 113
#define INF_KIND_LEASE_PROGRESS_REQUEST 114
#define INF_KIND_LEASE_PROGRESS 115
#define INF_KIND_LEASE_TERMINATE 116
#define INF_KIND_LEASE_BROWSE 118
#define INF_KIND_LEASE_NOTICE 119
#define INF_KIND_LEASE_CHECKED 120
#define INF_KIND_SOFTWARE_REQUEST 141
#define INF_KIND_SOFTWARE_REPLY 142
#define INF_KIND_SLOT_RESERVATION 230
#define INF_KIND_SLOT_OFFER 231
#define INF_KIND_LEASE_STATUS 232
#define INF_KIND_LEASE_USAGE 233

/* The names of the services for which a byte stream (channel) can be opened to a host. Each is
 * annotated with the header that opens it. */
#define INF_SERVICE_EXEC "infinity-exec" /* lease id; ends with an exit status */
#define INF_SERVICE_NET "infinity-net"   /* InfNetHeader */
