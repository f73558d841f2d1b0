grid_gpu_lib = static_library('inf-grid-gpu',
  'inf-gpu-driver-check.c',
  'inf-gpu-finder.c',
  'inf-gpu-pool.c',
  'inf-gpu-self-test.c',
  dependencies: grid_sandbox_dep)

grid_gpu_dep = declare_dependency(
  link_with: grid_gpu_lib,
  dependencies: grid_sandbox_dep)
