grid_software_deps = [grid_job_dep, archive_dep, json_dep]

grid_software_lib = static_library('inf-grid-software',
  'inf-manifest.c',
  'inf-software.c',
  c_pch: gio_pch,
  dependencies: grid_software_deps)

grid_software_dep = declare_dependency(
  link_with: grid_software_lib,
  dependencies: grid_software_deps)
