grid_lease_lib = static_library('inf-grid-lease',
  'inf-checkpoint.c',
  'inf-lease-control.c',
  'inf-lease-outputs.c',
  'inf-lease-prepare.c',
  'inf-lease-protocol.c',
  'inf-lease-request.c',
  'inf-lease-ticket.c',
  'inf-lease.c',
  'inf-pack-request.c',
  'inf-price.c',
  'inf-slot-offer.c',
  'inf-spool-frame.c',
  'inf-spool-tail.c',
  'inf-standby-note.c',
  'inf-stored-list.c',
  'inf-tree-download.c',
  'inf-voucher.c',
  c_pch: '../..' / gio_pch,
  dependencies: [grid_net_dep, files_dep, rpc_dep])

grid_lease_dep = declare_dependency(
  link_with: grid_lease_lib,
  dependencies: [grid_net_dep, files_dep, rpc_dep])
