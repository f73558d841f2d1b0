#pragma once

#include "grid/lease/inf-channel-header.h"
#include "grid/lease/inf-lease-control.h"
#include "grid/lease/inf-lease-outputs.h"
#include "grid/lease/inf-lease-prepare.h"
#include "grid/lease/inf-slot-offer.h"

/* What a job's client and its hosts say to each other. A decoder takes any bytes and sets its
 * struct only when all of them hold what the struct promises. "ref" is a lease id alone; where no
 * reply is named, it is empty. */

#define INF_METHOD_LEASE_PREFIX "lease."
#define INF_METHOD_LEASE_REQUEST "lease.request" /* InfLeaseRequest → InfLease */
#define INF_METHOD_LEASE_PREPARE "lease.prepare" /* InfLeasePrepare → InfLeasePrepared */
#define INF_METHOD_LEASE_PAY "lease.pay"         /* InfLeasePayload (voucher) → InfLeasePaid */
#define INF_METHOD_LEASE_CHECK "lease.check"     /* ref → InfLeaseChecked */
#define INF_METHOD_LEASE_STOP "lease.stop"       /* InfLeaseStop → InfLeaseStopped */
#define INF_METHOD_LEASE_TERMINATE                                                                 \
  "lease.terminate"                              /* ref: the program was asked to end, and has */
#define INF_METHOD_LEASE_OUTPUTS "lease.outputs" /* ref → InfLeaseOutputs */
#define INF_METHOD_LEASE_MOVED "lease.moved"     /* ref → InfLeaseMoved */
#define INF_METHOD_LEASE_LOOK "lease.look"       /* InfLeaseLook → a list of files, or bytes */
#define INF_METHOD_LEASE_CLOSE "lease.close"     /* InfLeasePayload (settlement) */
#define INF_METHOD_LEASE_RELEASE                                                                   \
  "lease.release" /* ref: a job id; every lease of it that is unused */

/* From a host that is taken back to the job's other hosts: as lease.terminate, with a job id. */
#define INF_METHOD_LEASE_NOTICE "lease.notice"

/* These promise nothing, and so do not wait for the disk as the others do. */
#define INF_METHOD_SLOTS_WAIT "slots.wait" /* InfSlotWish → InfSlotOffer */
#define INF_METHOD_HOST_PING "host.ping"   /* between the hosts of a job; both are empty */

/* How long a client waits for the answer to lease.check. The host gives up on the job's other hosts
 * sooner, so that it can say which one it can't reach. */
#define INF_LEASE_CHECK_TIMEOUT_MS 25000

/* Kinds for inf_wire_encode(); this folder has 100 to 129 and 230 to 239. */
#define INF_KIND_LEASE_PREPARE 100
#define INF_KIND_LEASE_PREPARED 101
#define INF_KIND_LEASE_PAY 102
#define INF_KIND_LEASE_PAID 103
#define INF_KIND_LEASE_CHECK 104
#define INF_KIND_LEASE_STOP 105
#define INF_KIND_LEASE_OUTPUTS_ASKED 106
#define INF_KIND_LEASE_OUTPUTS 107
#define INF_KIND_LEASE_CLOSE 108
#define INF_KIND_LEASE_STOPPED 109
#define INF_KIND_EXEC_HEADER 110
#define INF_KIND_NET_HEADER 111
#define INF_KIND_LEASE_OUTPUTS_SIGNED 112
#define INF_KIND_LEASE_RELEASE 113
#define INF_KIND_LEASE_MOVED_ASKED 114
#define INF_KIND_LEASE_MOVED 115
#define INF_KIND_LEASE_TERMINATE 116
#define INF_KIND_LEASE_LOOK 118
#define INF_KIND_LEASE_NOTICE 119
#define INF_KIND_LEASE_CHECKED 120
#define INF_KIND_SLOT_WISH 230
#define INF_KIND_SLOT_OFFER 231

/* Services of channels */
#define INF_SERVICE_EXEC "infinity-exec" /* InfExecHeader; ends with an exit status */
#define INF_SERVICE_NET "infinity-net"   /* InfNetHeader */
