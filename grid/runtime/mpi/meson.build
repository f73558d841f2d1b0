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

step_sources = files(
  'step/inf-step-access.c',
  'step/inf-step-agent.c',
  'step/inf-step-batch.c',
  'step/inf-step-client.c',
  'step/inf-step-frame.c',
  'step/inf-step-hosts.c',
  'step/inf-step-input.c',
  'step/inf-step-launcher.c',
  'step/inf-step-mpirun.c',
  'step/inf-step-output.c',
  'step/inf-step-placeholders.c',
  'step/inf-step-processes.c',
  'step/inf-step-ranks.c',
  'step/inf-step-report.c',
  'step/inf-step-script.c',
  'step/inf-step-server.c',
  'step/inf-step-shell.c',
  'step/inf-step-slots.c',
  'step/inf-step-srun-options.c',
  'step/inf-step-srun.c',
  'step/inf-step-task.c',
  'step/inf-step-writes.c',
  'step/infinity-step.c')
