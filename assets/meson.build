dbus_xml = files('org.infinitygrid.xml')

dbus_src = gnome.gdbus_codegen('inf-dbus',
  sources: dbus_xml,
  interface_prefix: 'org.infinitygrid.',
  namespace: 'InfDBus',
  autocleanup: 'all')

# The generated proxies and skeletons, linked by infinityd and by its clients.
dbus_lib = static_library('inf-dbus', dbus_src,
  dependencies: gio_dep, c_args: ['-w'])
dbus_dep = declare_dependency(
  link_with: dbus_lib, sources: dbus_src[1], include_directories: include_directories('.'),
  dependencies: gio_dep)

install_data('org.infinitygrid.xml', install_dir: data_dir / 'dbus')

# `systemctl --user enable --now infinityd` keeps the node running and gives jobs their own cgroups.
unit_config = configuration_data({'bindir': bin_dir})
configure_file(input: 'infinityd.service.in', output: 'infinityd.service',
  configuration: unit_config,
  install: true, install_dir: prefix / 'lib' / 'systemd' / 'user')
