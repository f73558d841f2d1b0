grid_software_deps = [grid_job_dep, archive_dep, json_dep]

grid_software_lib = static_library('inf-grid-software',
  'detect/inf-python-imports.c',
  'detect/inf-script-scan.c',
  'detect/inf-script-scan-perl.c',
  'detect/inf-script-scan-python.c',
  'detect/inf-script-scan-r.c',
  'detect/inf-script-scan-shell.c',
  'detect/inf-source-cache.c',
  'inf-cached-software.c',
  'inf-content-file.c',
  'inf-host-usr.c',
  'inf-manifest.c',
  'inf-module-dirs.c',
  'inf-software-cache.c',
  'inf-software.c',
  c_pch: gio_pch,
  dependencies: grid_software_deps)

grid_software_dep = declare_dependency(
  link_with: grid_software_lib,
  dependencies: grid_software_deps)
