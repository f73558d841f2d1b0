grid_internet_lib = static_library('inf-grid-internet',
  'inf-http-framing.c',
  'inf-outside-address.c',
  'inf-proxy-request.c',
  'inf-proxy.c',
  'inf-forwarder.c',
  dependencies: [gossip_dep, views_dep, mnl_dep])

grid_internet_dep = declare_dependency(
  link_with: grid_internet_lib,
  dependencies: [gossip_dep, views_dep, mnl_dep])
