# Tests that need no display.
foreach path : ['inf-host-status', 'sharing/inf-hours']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: host_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

if find_program('xgettext', required: false).found()
  test('translations', find_program('python3'),
    args: [files('test-translations.py'), meson.project_source_root()], suite: 'unit')
endif

host_test_lib = static_library('inf-host-test', 'inf-host-fixture.c', 'inf-host-scenario.c',
  dependencies: [host_dep, gui_test_dep])
host_test_dep = declare_dependency(link_with: host_test_lib,
  dependencies: [host_dep, gui_test_dep])

host_gui_env = gui_env
host_gui_env.set('GSETTINGS_SCHEMA_DIR', meson.project_build_root() / 'assets' / 'apps')

if xvfb_run.found()
  foreach name : ['inf-host-dialogs', 'inf-host-keyboard', 'inf-host-window']
    test(name, xvfb_run,
      args: [gui_command,
        executable('test-' + name, 'test-' + name + '.c', dependencies: host_test_dep)],
      suite: ['gui', name == 'inf-host-keyboard' ? [] : 'long'], protocol: 'tap', env: host_gui_env,
      depends: app_schemas, timeout: 180, priority: 1)
  endforeach
endif

# Used by the benchmarks.
executable('scroll-probe', 'scroll-probe.c', dependencies: host_test_dep)
host_node = executable('host-node', 'host-node.c', dependencies: host_test_dep)

# Tests that drive the real app through its accessibility tree. They need a session bus and AT-SPI.
dbus_run_session = find_program('dbus-run-session', required: false)
# Prefer the system Python, which has the GObject bindings.
python_gi = find_program('/usr/bin/python3', 'python3')
has_atspi = run_command(python_gi, '-c',
  'import gi; gi.require_version("Atspi", "2.0")', check: false).returncode() == 0
desktop_session = find_program('session.sh')
session_env = test_env
session_env.set('GDK_BACKEND', 'x11')
session_env.set('GSK_RENDERER', 'cairo')
session_env.set('GSETTINGS_BACKEND', 'memory')
session_env.set('GIO_USE_VFS', 'local')
session_env.set('ADW_DISABLE_PORTAL', '1')

if xvfb_run.found() and dbus_run_session.found() and has_atspi
  test('host-accessible', desktop_session,
    args: [python_gi.full_path(), files('test-host-accessible.py'), infinity_host, host_node],
    suite: 'gui', protocol: 'tap', env: session_env, depends: app_schemas, timeout: 180, priority: 1)
endif

# This test starts its own session, because the bus must know where the app is installed.
gnome_keyring = find_program('gnome-keyring-daemon', required: false)
if xvfb_run.found() and dbus_run_session.found() and has_atspi and gnome_keyring.found()
  test('host-desktop', python_gi,
    args: [files('test-host-desktop.py'), infinity_host, infinity_exe, desktop_files['host']],
    suite: ['gui', 'long'], protocol: 'tap', env: session_env, depends: [app_schemas, infinityd], timeout: 180)
endif

# Run from tests/system.
host_lab_test = xvfb_run.found() and dbus_run_session.found() and has_atspi
host_lab_command = [files('test-host-lab.py'), infinity_host, infinity_exe]
host_move_command = [files('test-host-move.py'), infinity_host, infinity_exe]
