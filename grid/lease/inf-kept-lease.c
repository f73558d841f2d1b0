#include "grid/lease/inf-kept-lease.h"

#include "grid/lease/inf-lease-protocol.h"

/* The callers use the timeouts of the `lease.*` calls. */
const InfRpcMethod inf_method_kept_follow
    = { "kept.follow", &inf_lease_follow_type, &inf_lease_followed_type, .flags = INF_RPC_BULK };
const InfRpcMethod inf_method_kept_stop
    = { "kept.stop", &inf_lease_stop_type, &inf_lease_stopped_type };
const InfRpcMethod inf_method_kept_lookups
    = { "kept.lookups", &inf_lease_ref_type, &inf_lease_data_type };
const InfRpcMethod inf_method_kept_outputs
    = { "kept.outputs", &inf_lease_ref_type, &inf_lease_data_type };

const InfRpcMethod inf_method_standby_extend
    = { "standby.extend", &inf_lease_extension_type, &inf_lease_data_type, 20000 };

/* Returns: (nullable): the call to a standby that replaces @method, a call to a host */
const InfRpcMethod *
inf_kept_lease_find_method (const InfRpcMethod *method)
{
  static const InfRpcMethod *const pairs[][2] = {
    { &inf_method_lease_follow, &inf_method_kept_follow },
    { &inf_method_lease_stop, &inf_method_kept_stop },
    { &inf_method_lease_lookups, &inf_method_kept_lookups },
    { &inf_method_lease_outputs, &inf_method_kept_outputs },
  };

  for (guint i = 0; i < G_N_ELEMENTS (pairs); i++)
    if (pairs[i][0] == method)
      return pairs[i][1];
  return NULL;
}
