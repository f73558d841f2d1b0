membership_lib = static_library('inf-membership',
  'inf-enrollment-service.c',
  'inf-firewall-watch.c',
  'inf-gossip-carrier.c',
  'inf-invite-lookup.c',
  'inf-membership-sync.c',
  'inf-peer-network.c',
  'inf-port-check.c',
  'inf-reachability.c',
  'inf-recovery-delivery.c',
  'inf-relay-keeper.c',
  dependencies: [gossip_dep, rpc_dep])

membership_dep = declare_dependency(link_with: membership_lib, dependencies: [gossip_dep, rpc_dep])
