grid_cache_deps = [grid_software_dep]

grid_cache_lib = static_library('inf-grid-cache',
  'inf-cached-inputs.c',
  'inf-cached-software.c',
  'inf-content-file.c',
  'inf-file-cache.c',
  'inf-host-usr.c',
  'inf-kept-cache.c',
  'inf-pack.c',
  'inf-tree-index.c',
  c_pch: '../..' / gio_pch,
  dependencies: grid_cache_deps)

grid_cache_dep = declare_dependency(
  link_with: grid_cache_lib,
  dependencies: grid_cache_deps)
