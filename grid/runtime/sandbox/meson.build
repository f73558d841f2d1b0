grid_sandbox_lib = static_library('inf-grid-sandbox',
  'inf-autogroup.c',
  'inf-bubblewrap.c',
  'inf-delegated-cgroup.c',
  'inf-process-tree.c',
  'inf-process-usage.c',
  'inf-sandbox-config.c',
  'inf-sandbox-message.c',
  'inf-sandbox-probe.c',
  'inf-sandbox-requests.c',
  'inf-sandbox.c',
  'inf-tcp-syn.c',
  include_directories: root_inc,
  c_pch: '../../..' / gio_pch,
  dependencies: [common_dep, grid_image_dep])

grid_sandbox_dep = declare_dependency(
  link_with: grid_sandbox_lib,
  include_directories: root_inc,
  dependencies: [common_dep, grid_image_dep])

# Code that changes user or mounts file systems is not linked into the daemon.
grid_sandbox_helper_lib = static_library('inf-grid-sandbox-helper',
  'helper/inf-cgroup.c',
  'helper/inf-freezer.c',
  'helper/inf-input-overlay.c',
  'helper/inf-job-network.c',
  'helper/inf-lease-uid.c',
  'helper/inf-memory-watch.c',
  'helper/inf-mount-tree.c',
  'helper/inf-namespaces.c',
  'helper/inf-netlink.c',
  'helper/inf-path-fd.c',
  'helper/inf-sandbox-command.c',
  'helper/inf-sandbox-helper.c',
  'helper/inf-sandbox-root.c',
  'helper/inf-scratch.c',
  'helper/inf-systemd-scope.c',
  'helper/inf-seccomp.c',
  'helper/inf-self-test.c',
  'helper/inf-shared-paths.c',
  'helper/inf-socket-filter.c',
  'helper/inf-socket-guard.c',
  'helper/inf-socket-memory.c',
  'helper/inf-staging.c',
  'helper/inf-system-tree.c',
  'helper/inf-trapped-call.c',
  include_directories: root_inc,
  c_pch: '../../..' / gio_pch,
  dependencies: [common_dep, grid_folder_dep, mnl_dep, seccomp_dep, systemd_dep])

grid_sandbox_helper_dep = declare_dependency(
  link_with: grid_sandbox_helper_lib,
  dependencies: [grid_sandbox_dep, grid_folder_dep, mnl_dep, seccomp_dep, systemd_dep])
