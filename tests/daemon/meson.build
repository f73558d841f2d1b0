# Tests of a single infinityd process. Tests with several nodes are in system/.

test('containment', find_program('python3'), args: [files('test-containment.py'), infinity_exe],
  suite: 'lab', protocol: 'tap', env: test_env, timeout: 60,
  depends: [infinityd, infinity_sandbox, infinity_step, infinity_tee, infinity_folder, task_programs,
    task_forms])

test('update', find_program('python3'), args: [files('test-update.py'), infinityd, infinity_exe],
  suite: 'dbus', env: test_env, timeout: 90, depends: [infinity_sandbox, infinity_step, infinity_tee])

foreach path : ['node/inf-connection', 'node/inf-machine', 'node/inf-settings', 'api/bus/inf-bus', 'api/bus/inf-peer-notifier',
    'api/http/inf-web-key', 'api/http/inf-web-routes', 'owner/inf-machine-claim', 'owner/inf-owner-rules',
    'owner/inf-load-rules', 'owner/inf-sensors',
    'node/inf-crash-report', 'node/inf-heap-trimmer',
    'node/inf-session', 'node/usage/inf-earnings', 'node/usage/inf-history', 'api/views/inf-peers-view']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: daemon_dep,
      link_with: name == 'inf-session' ? fake_disk : []),
    suite: ['unit', name == 'inf-machine-claim' ? 'root' : []], protocol: 'tap', env: test_env)
endforeach

test('idle', find_program('owner/test-idle.py'), args: 'Basic', suite: 'long', env: test_env,
  timeout: 180, depends: demo_programs)
test('idle-desktops', find_program('owner/test-idle.py'), args: 'Slow', suite: 'slow', env: test_env,
  timeout: 400, depends: demo_programs)

test('bus-methods', find_program('api/bus/test-methods.py'), suite: 'unit')

# Tests of the HTTP interface, from a script and from a browser.
http_suites = { 'dht': 'dbus', 'http': 'dbus', 'web-page': ['gui', 'long'] }
foreach name, suite : http_suites
  test(name, find_program('python3'), args: [files('test-' + name + '.py'), infinity_exe],
    suite: suite, protocol: 'tap', env: test_env, timeout: 240, depends: infinityd, priority: 2)
endforeach

# Runs a node inside the test process and calls it over its D-Bus socket.
node_fixture = static_library('node-fixture', 'node-fixture.c', dependencies: daemon_dep)
# The helpers and the tasks are in one directory, as when they are installed.
node_libexec = custom_target('node-libexec', output: 'libexec',
  input: [infinity_sandbox, infinity_step, infinity_tee, infinity_folder, task_programs,
    infinity_idle, infinity_mmap, infinity_opens, infinity_mpi, seal_libraries],
  command: ['sh', '-c', 'rm -rf "$0" && mkdir "$0" && cp "$@" "$0"', '@OUTPUT@', '@INPUT@'])
node_env = test_env
node_env.set('INFINITY_LIBEXEC_DIR', node_libexec.full_path())
node_env.set('INFINITY_DATA_DIR', meson.project_build_root())
foreach path : ['api/bus/inf-bus-cache', 'api/bus/inf-bus-credits', 'api/bus/inf-bus-files', 'api/bus/inf-bus-host',
    'api/bus/inf-bus-identity', 'api/bus/inf-bus-jobs', 'api/bus/inf-bus-resources', 'api/bus/inf-bus-results']
  name = fs.name(path)
  few = name in ['inf-bus-host', 'inf-bus-results'] ? ['namespaces'] : []
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', link_with: [node_fixture, result_builder_lib],
      dependencies: daemon_dep),
    suite: ['dbus'] + few,
    protocol: 'tap', env: node_env, timeout: 60, depends: [node_libexec, task_forms])
endforeach

# This test runs a private D-Bus with a fake logind.
test('inf-sleep-watch',
  executable('test-inf-sleep-watch', 'node/test-inf-sleep-watch.c', dependencies: daemon_dep),
  suite: 'dbus', protocol: 'tap', env: test_env)
