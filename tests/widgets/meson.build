# Tests that need no display.
foreach path : ['../libinfinity/client/inf-item',
    'inf-ui-format', 'chat/inf-chat-format', 'chat/inf-conversation',
    'plot/inf-axis', 'plot/inf-scatter', 'plot/inf-series',
    'peers/inf-graph-layout', 'preview/inf-csv', 'preview/inf-preview-kind']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: widgets_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

gui_test_lib = static_library('inf-gui-test', 'inf-desktop-node.c', 'inf-gui-test.c',
  'inf-keyboard-walk.c', 'inf-loop-probe.c',
  dependencies: widgets_dep)
gui_test_dep = declare_dependency(link_with: gui_test_lib, dependencies: widgets_dep)

# Each test gets its own display, so that rendering is reproducible. The X server must not reset
# when its last client exits, because it would reject new clients meanwhile.
xvfb_run = find_program('xvfb-run', required: false)
gui_command = ['-a', '-s', '-screen 0 1280x1024x24 -nolisten tcp -noreset']
gui_env = test_env
gui_env.set('GTK_A11Y', 'test')
gui_env.set('GDK_BACKEND', 'x11')
gui_env.set('GSK_RENDERER', 'cairo')
gui_env.set('GSETTINGS_BACKEND', 'memory')
gui_env.set('GIO_USE_VFS', 'local')
gui_env.set('XDG_CURRENT_DESKTOP', 'GNOME')
gui_env.set('DBUS_SESSION_BUS_ADDRESS', 'unix:path=/nonexistent')
gui_env.set('ADW_DISABLE_PORTAL', '1')

if xvfb_run.found()
  foreach path : ['inf-relative-time', 'inf-spinner', 'inf-toast', '../libinfinity/client/inf-service', 'app/inf-sign-in', 'log/inf-log-view',
      'inf-widgets', 'preview/inf-preview']
    name = fs.name(path)
    test(name, xvfb_run,
      args: [gui_command, executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: gui_test_dep)],
      suite: 'gui', protocol: 'tap', env: gui_env, timeout: 60)
  endforeach

  test('inf-peers-page', xvfb_run,
    args: [gui_command,
      executable('test-inf-peers-page', 'peers/test-inf-peers-page.c', dependencies: gui_test_dep)],
    suite: ['gui', 'long'], protocol: 'tap', env: gui_env, timeout: 120)

  main_window_env = gui_env
  main_window_env.set('GSETTINGS_SCHEMA_DIR', meson.project_build_root() / 'assets' / 'apps')
  test('inf-main-window', xvfb_run,
    args: [gui_command, executable('test-inf-main-window', 'app/test-inf-main-window.c',
      dependencies: [gui_test_dep, dependency('x11')])],
    suite: 'gui', protocol: 'tap', env: main_window_env, depends: app_schemas, timeout: 60)
endif

# Used by the benchmarks.
executable('log-probe', 'log-probe.c', dependencies: gui_test_dep)
