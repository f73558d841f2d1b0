grid_detect_deps = [grid_image_dep]

detect_resources = gnome.compile_resources('inf-detect-resources',
  'detect.gresource.xml', c_name: 'inf_detect')

grid_detect_lib = static_library('inf-grid-detect', detect_resources,
  'inf-closure.c',
  'inf-file-tree.c',
  'inf-hash-cache.c',
  'inf-image-software.c',
  'inf-learned-software.c',
  'inf-loader.c',
  'inf-locale-files.c',
  'inf-mpi-installation.c',
  'inf-package-db.c',
  'inf-package-set.c',
  'inf-places.c',
  'inf-prefix.c',
  'inf-python-imports.c',
  'inf-python-path.c',
  'inf-replay.c',
  'inf-rpm.c',
  'inf-scan-context.c',
  'inf-scan-mask.c',
  'inf-scan.c',
  'inf-script-scan-activation.c',
  'inf-script-scan-build.c',
  'inf-script-scan-perl.c',
  'inf-script-scan-project.c',
  'inf-script-scan-python.c',
  'inf-script-scan-r.c',
  'inf-script-scan-shell.c',
  'inf-script-scan.c',
  'inf-software-finder.c',
  'inf-source-file.c',
  'inf-trust.c',
  'inf-usual-folders.c',
  c_args: '-DINF_MULTIARCH="@0@"'.format(multiarch),
  c_pch: '../..' / gio_pch,
  dependencies: grid_detect_deps)

grid_detect_dep = declare_dependency(
  link_with: grid_detect_lib,
  dependencies: grid_detect_deps)
