host_resources = gnome.compile_resources('inf-host-resources',
  'infinity-host.gresource.xml', c_name: 'inf_host')

host_lib = static_library('inf-host',
  'inf-host-application.c',
  'history/inf-host-history.c',
  'history/inf-host-week.c',
  'overview/inf-host-overview.c',
  'jobs/inf-host-log.c',
  'inf-host-model.c',
  'inf-host-settings.c',
  'sharing/inf-gpu-group.c',
  'sharing/inf-host-sharing.c',
  'inf-host-window.c',
  'inf-host-status.c',
  'sharing/inf-hours.c',
  'sharing/inf-policy-editor.c',
  'jobs/inf-lease-item.c',
  'jobs/inf-lease-row.c',
  'jobs/inf-lease-window.c',
  'inf-usage.c',
  host_resources,
  c_pch: '..' / gtk_pch,
  dependencies: widgets_dep)

host_dep = declare_dependency(
  link_with: host_lib, sources: host_resources[1], include_directories: [root_inc, include_directories('.')],
  dependencies: widgets_dep)

infinity_host = executable('infinity-host', 'infinity-host.c', commit_src,
  dependencies: host_dep, install: true, install_dir: bin_dir)
install_man('infinity-host.1')
