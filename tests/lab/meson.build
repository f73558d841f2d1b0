lab_lib = static_library('inf-lab',
  'inf-lab.c',
  'inf-lab-attach.c',
  'inf-lab-dirs.c',
  'inf-lab-display.c',
  'inf-lab-hosts.c',
  'inf-lab-message.c',
  'inf-lab-names.c',
  'inf-lab-process.c',
  'inf-lab-programs.c',
  'inf-lab-rules.c',
  'inf-lab-text-fd.c',
  include_directories: root_inc,
  c_pch: '../..' / gio_pch,
  dependencies: common_dep)

lab_dep = declare_dependency(
  link_with: lab_lib,
  include_directories: root_inc,
  dependencies: common_dep)

# The lab's helper programs. Tests find them by their path in the build tree.
lab_supervisor = executable('infinity-lab-supervisor',
  'supervisor/infinity-lab-supervisor.c',
  'supervisor/inf-lab-delay.c',
  'supervisor/inf-lab-lan.c',
  'supervisor/inf-lab-machine.c',
  'supervisor/inf-lab-cluster.c',
  'supervisor/inf-lab-namespace.c',
  dependencies: lab_dep)

lab_host = executable('infinity-lab-host',
  'host/infinity-lab-host.c',
  'supervisor/inf-lab-lan.c',
  'host/inf-lab-mounts.c',
  dependencies: lab_dep)

lab_bare = import('fs').copyfile('infinity-lab-bare')
lab_router = import('fs').copyfile('infinity-lab-router')

# `infinity lab` runs this program.
lab_command = executable('infinity-lab', 'infinity-lab.c', commit_src,
  dependencies: [lab_dep, cli_dep])

lab_programs = [lab_command, lab_supervisor, lab_host, lab_bare, lab_router]
