node_client_deps = [spec_dep, dbus_dep, gio_dep]
node_client_lib = static_library('inf-node-client',
  'inf-client.c',
  'inf-contract.c',
  'inf-copy-op.c',
  'inf-keyed-list.c',
  'inf-item.c',
  'inf-reply.c',
  'inf-service.c',
  'inf-warning.c',
  dependencies: node_client_deps)

node_client_dep = declare_dependency(link_with: node_client_lib, dependencies: node_client_deps)
