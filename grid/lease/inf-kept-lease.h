#pragma once

#include "discovery/rpc/inf-rpc.h"

/* A standby keeps what the hosts have said about the leases that ended while their submitter was
 * away. It replies to these calls as each host did to the `lease.*` call of the same name. */
extern const InfRpcMethod inf_method_kept_follow, inf_method_kept_stop, inf_method_kept_lookups,
    inf_method_kept_outputs;

/* Like `lease.extend`, for a lease that the receiver pays as a standby. It also pays for the time.
 */
extern const InfRpcMethod inf_method_standby_extend;

const InfRpcMethod *inf_kept_lease_find_method (const InfRpcMethod *method);
