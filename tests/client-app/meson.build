# Tests that need no display.
foreach path : ['jobs/inf-details',
    'submit/inf-draft', 'submit/inf-plan-summary', 'submit/inf-size-text']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: client_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

# Tests that use a mock service but no display.
foreach path : ['jobs/inf-job-list']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: [client_dep, gui_test_dep]),
    suite: 'dbus', protocol: 'tap', env: test_env, timeout: 60)
endforeach

client_test_lib = static_library('inf-client-test', 'inf-client-fixture.c', 'inf-client-scenario.c',
  'inf-jobs-scenario.c',
  dependencies: [client_dep, gui_test_dep])
client_test_dep = declare_dependency(link_with: client_test_lib,
  dependencies: [client_dep, gui_test_dep])

client_gui_env = gui_env
client_gui_env.set('GSETTINGS_SCHEMA_DIR', meson.project_build_root() / 'assets' / 'apps')

client_long = ['inf-client-chat', 'inf-client-credits', 'inf-client-files', 'inf-client-submit', 'inf-job-page']
if xvfb_run.found()
  foreach path : ['inf-client-chat', 'inf-client-dialogs', 'inf-client-keyboard', 'inf-client-window',
      'credits/inf-client-credits', 'files/inf-client-files', 'jobs/inf-client-jobs', 'jobs/inf-job-page',
      'jobs/inf-project-page', 'jobs/inf-result-panel', 'submit/inf-client-submit', 'submit/inf-offer-dialog']
    name = fs.name(path)
    test(name, xvfb_run,
      args: [gui_command,
        executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: client_test_dep)],
      suite: ['gui', name in client_long ? 'long' : []], protocol: 'tap', env: client_gui_env,
      depends: app_schemas, timeout: 180, priority: name == 'inf-client-submit' ? 2 : 1)
  endforeach
endif

# Used by the benchmarks.
executable('jobs-probe', 'jobs-probe.c', dependencies: client_test_dep)
executable('project-probe', 'project-probe.c', dependencies: client_test_dep)
executable('tasks-probe', 'tasks-probe.c', dependencies: client_test_dep)

# Tests that drive the real app through its accessibility tree.
client_node = executable('client-node', 'client-node.c', dependencies: client_test_dep)
states_node = executable('states-node', 'states-node.c', dependencies: client_test_dep)
if xvfb_run.found() and dbus_run_session.found() and has_atspi
  test('states', desktop_session, args: [python_gi.full_path(), files('test-states.py'), meson.project_build_root()],
    suite: ['gui', 'long'], protocol: 'tap', env: session_env, timeout: 600, priority: 1,
    depends: [app_schemas, infinity_exe, infinityd, infinity_client, infinity_host, states_node])
  test('client-accessible', desktop_session,
    args: [python_gi.full_path(), files('test-client-accessible.py'), infinity_client, client_node],
    suite: 'gui', protocol: 'tap', env: session_env, depends: app_schemas, timeout: 180, priority: 1)
endif

# Run from tests/system.
client_lab_command = [files('test-client-lab.py'), infinity_client, infinity_exe, infinity_host]
files_apps_command = [files('test-files-apps.py'), infinity_client, infinity_host, infinity_exe]
chat_apps_command = [files('test-chat-apps.py'), infinity_client, infinity_host, infinity_exe]
demo_apps_test = files('test-demo-apps.py')
outcomes_test = files('test-outcomes.py')
gpu_apps_test = files('test-gpu-apps.py')
figures_test = files('test-figures.py')
