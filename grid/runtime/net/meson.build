grid_net_lib = static_library('inf-grid-net',
  'inf-direct-sockets.c',
  'inf-job-net.c',
  'inf-net-protocol.c',
  'inf-socket-tracker.c',
  'inf-stream-limit.c',
  'inf-unavailable.c',
  dependencies: [grid_sandbox_dep, rpc_dep, mnl_dep])

grid_net_dep = declare_dependency(
  link_with: grid_net_lib,
  dependencies: [grid_sandbox_dep, rpc_dep])
