grid_host_lib = static_library('inf-grid-host',
  'inf-host-lease-files.c',
  'inf-host-lease-internet.c',
  'inf-host-lease-log.c',
  'inf-host-lease-run.c',
  'inf-host-lease.c',
  'inf-host-policy.c',
  'inf-input-cache.c',
  'inf-lease-dir.c',
  'inf-lease-log.c',
  'inf-host-service.c',
  'inf-libraries.c',
  'inf-live-files.c',
  'inf-host-reservations.c',
  'inf-software-download.c',
  'inf-waitlist.c',
  'pay/inf-host-lease-pay.c',
  'pay/inf-meter-host.c',
  c_pch: gio_pch,
  dependencies: [job_context_dep, grid_internet_dep, grid_mpi_dep])

grid_host_dep = declare_dependency(
  link_with: grid_host_lib,
  dependencies: [job_context_dep, grid_internet_dep, grid_mpi_dep])
