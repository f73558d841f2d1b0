grid_image_deps = [grid_cache_dep, archive_dep]

grid_image_lib = static_library('inf-grid-image',
  'inf-image-layout.c',
  'inf-image-sif.c',
  'inf-image-tar.c',
  'inf-image-tree.c',
  'inf-image-unpack.c',
  'inf-image.c',
  c_pch: '../..' / gio_pch,
  dependencies: grid_image_deps)

grid_image_dep = declare_dependency(
  link_with: grid_image_lib,
  dependencies: grid_image_deps)
