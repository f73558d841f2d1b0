registry_lib = static_library('inf-registry',
  'inf-name-index.c',
  'inf-registrar.c',
  'inf-registration.c',
  'inf-registry-messages.c',
  'inf-registry.c',
  'inf-resource-table.c',
  'inf-resource.c',
  'file-search/inf-search.c',
  'file-search/inf-searcher.c',
  'inf-election.c',
  c_pch: '../..' / gio_pch,
  dependencies: [files_dep, gossip_dep])

registry_dep = declare_dependency(
  link_with: registry_lib,
  dependencies: [files_dep, gossip_dep])
