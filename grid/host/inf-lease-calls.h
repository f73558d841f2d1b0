#pragma once

#include "grid/host/inf-host-lease.h"

/* The handlers of a submitter's requests about one of its leases; see inf-lease-protocol.c. Each
 * takes ownership of @call or @incoming, and replies to it. */

void inf_lease_serve_prepare (InfHostLease *lease, InfRpcCall *call,
                              const InfSoftwareLimits *limits, InfLeaseFiles *leader);
void inf_lease_serve_progress (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_check (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_pay (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_follow (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_lookups (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_browse (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_notice (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_terminate (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_stop (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_outputs (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_savepoint (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_close (InfHostLease *lease, InfRpcCall *call);
void inf_lease_serve_exec (InfHostLease *lease, InfLinkIncoming *incoming);
