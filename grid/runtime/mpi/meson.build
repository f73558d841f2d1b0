grid_mpi_lib = static_library('inf-grid-mpi',
  'inf-epilogue.c',
  'inf-launch.c',
  'inf-mpiexec-output.c',
  'inf-open-mpi.c',
  'inf-thread-count.c',
  dependencies: grid_sandbox_dep)

grid_mpi_dep = declare_dependency(
  link_with: grid_mpi_lib,
  dependencies: grid_sandbox_dep)
