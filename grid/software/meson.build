grid_software_deps = [results_dep, math_dep, files_dep, archive_dep, json_dep, seccomp_dep]

# Debian's name for the architecture in library paths, such as x86_64-linux-gnu.
multiarch = run_command(meson.get_compiler('c').cmd_array(), '-print-multiarch',
  check: false).stdout().strip()

detect_resources = gnome.compile_resources('inf-detect-resources',
  'detect/detect.gresource.xml', source_dir: 'detect', c_name: 'inf_detect')

grid_software_lib = static_library('inf-grid-software', detect_resources,
  'inf-cached-software.c',
  'inf-confined.c',
  'inf-content-file.c',
  'inf-executable.c',
  'inf-host-usr.c',
  'inf-image-layout.c',
  'inf-image-tar.c',
  'inf-image-tree.c',
  'inf-image-unpack.c',
  'inf-image.c',
  'inf-manifest.c',
  'inf-missing.c',
  'inf-module-dirs.c',
  'inf-pack.c',
  'inf-file-cache.c',
  'inf-software.c',
  'detect/inf-closure.c',
  'detect/inf-dpkg.c',
  'detect/inf-file-tree.c',
  'detect/inf-hash-cache.c',
  'detect/inf-job-image.c',
  'detect/inf-job-places.c',
  'detect/inf-learned-software.c',
  'detect/inf-loader.c',
  'detect/inf-locale-files.c',
  'detect/inf-mpi-installation.c',
  'detect/inf-package-set.c',
  'detect/inf-prefix.c',
  'detect/inf-python-imports.c',
  'detect/inf-python-path.c',
  'detect/inf-replay.c',
  'detect/inf-script-scan-activation.c',
  'detect/inf-script-scan-build.c',
  'detect/inf-script-scan-perl.c',
  'detect/inf-script-scan-python.c',
  'detect/inf-script-scan-r.c',
  'detect/inf-script-scan-shell.c',
  'detect/inf-script-scan.c',
  'detect/inf-software-finder.c',
  'detect/inf-source-cache.c',
  'detect/inf-trust.c',
  c_args: '-DINF_MULTIARCH="@0@"'.format(multiarch),
  c_pch: gio_pch,
  dependencies: grid_software_deps)

grid_software_dep = declare_dependency(
  link_with: grid_software_lib,
  dependencies: grid_software_deps)
