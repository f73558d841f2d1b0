#pragma once

#include "discovery/rpc/inf-rpc.h"
#include "grid/lease/inf-checkpoint.h"
#include "grid/lease/inf-lease-control.h"
#include "grid/lease/inf-lease-outputs.h"
#include "grid/lease/inf-lease-prepare.h"
#include "grid/lease/inf-lease-request.h"
#include "grid/lease/inf-lease-ticket.h"
#include "grid/lease/inf-pack-request.h"
#include "grid/lease/inf-slot-offer.h"
#include "grid/lease/inf-standby-note.h"
#include "grid/runtime/net/inf-net-protocol.h"

/* The calls between a job's submitter and its hosts. inf-lease-protocol.c describes each. */
extern const InfRpcMethod inf_method_slots_wait, inf_method_lease_request, inf_method_lease_release,
    inf_method_lease_prepare, inf_method_lease_progress, inf_method_lease_check,
    inf_method_lease_pay, inf_method_job_status, inf_method_lease_browse,
    inf_method_lease_terminate, inf_method_lease_stop, inf_method_lease_outputs,
    inf_method_lease_savepoint, inf_method_lease_lookups, inf_method_lease_close,
    inf_method_host_ping, inf_method_lease_notice;
extern const InfRpcMethod inf_method_lease_extend, inf_method_lease_admit;
extern const InfRpcMethod inf_method_lease_follow, inf_method_lease_heartbeat;

extern const InfRpcMethod inf_method_checkpoint_request, inf_method_checkpoint_confirm,
    inf_method_checkpoint_submit, inf_method_checkpoint_replicate;

/* How long a host may wait for gossip about a job's nodes during `lease.check`. */
#define INF_LEASE_GOSSIP_TIMEOUT_MS 5000

/* The service of the channel that carries a command to a host. Its header is an #InfLeaseRef. */
#define INF_SERVICE_EXEC "infinity-exec"
