grid_mpi_lib = static_library('inf-grid-mpi',
  'inf-agent-call.c',
  'inf-agent-server.c',
  'inf-daemon-command.c',
  'inf-epilogue.c',
  'inf-launch.c',
  'inf-launcher-stub.c',
  'inf-lone-command.c',
  'inf-mpiexec-output.c',
  'inf-open-mpi-4.c',
  'inf-open-mpi-5.c',
  'inf-open-mpi.c',
  c_pch: gio_pch,
  dependencies: grid_sandbox_dep)

grid_mpi_dep = declare_dependency(
  link_with: grid_mpi_lib,
  dependencies: grid_sandbox_dep)
