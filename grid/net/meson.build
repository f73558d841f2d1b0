grid_net_lib = static_library('inf-grid-net',
  'inf-job-net.c',
  'inf-stream-limit.c',
  'inf-unavailable.c',
  dependencies: [grid_lease_dep, grid_sandbox_dep, link_dep])

grid_net_dep = declare_dependency(
  link_with: grid_net_lib,
  dependencies: [grid_lease_dep, grid_sandbox_dep, link_dep])
