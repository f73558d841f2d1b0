# Link only GLib: infinity-folder starts on every host of a job, and each library slows that down.
grid_folder_lib = static_library('inf-grid-folder',
  'inf-folder-client.c',
  'inf-folder-fd.c',
  'inf-folder-handles.c',
  'inf-folder-inputs.c',
  'inf-folder-message.c',
  'inf-folder-mount.c',
  'inf-folder-nodes.c',
  'inf-folder-operation.c',
  'inf-folder-readahead.c',
  'inf-folder-server.c',
  'inf-folder-stream.c',
  'inf-folder-wait.c',
  write_mark_source,
  include_directories: root_inc,
  c_pch: '../../..' / gio_pch,
  dependencies: [glib_dep, threads_dep])

grid_folder_dep = declare_dependency(
  link_with: grid_folder_lib,
  include_directories: root_inc,
  dependencies: [glib_dep, threads_dep])
