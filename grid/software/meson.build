grid_software_deps = [results_dep, math_dep, files_dep, json_dep, seccomp_dep]

# Debian's name for the architecture in library paths, such as x86_64-linux-gnu.
multiarch = run_command(meson.get_compiler('c').cmd_array(), '-print-multiarch',
  check: false).stdout().strip()

grid_software_lib = static_library('inf-grid-software',
  'inf-confined-root.c',
  'inf-confined.c',
  'inf-executable.c',
  'inf-manifest.c',
  'inf-missing.c',
  'inf-module-dirs.c',
  'inf-software.c',
  c_pch: '../..' / gio_pch,
  dependencies: grid_software_deps)

grid_software_dep = declare_dependency(
  link_with: grid_software_lib,
  dependencies: grid_software_deps)
