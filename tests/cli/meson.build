cli_test_lib = static_library('inf-cli-test', 'inf-cli-run.c', 'inf-fake-node.c',
  'inf-fake-node-chat.c', 'inf-fake-node-files.c', 'inf-fake-node-jobs.c',
  dependencies: cli_dep)
cli_test_dep = declare_dependency(link_with: cli_test_lib, dependencies: cli_dep)

foreach path : ['inf-completion', 'inf-exit', 'inf-progress',
    'inf-table', 'inf-text', 'infinity-manual', 'chat/inf-chat-text',
    'job/inf-request', 'job/inf-status-line']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: cli_test_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

# These tests run the real program against a fake node.
fake_infinityd = executable('fake-infinityd', 'fake-infinityd.c', dependencies: cli_test_dep)
cli_env = test_env
cli_env.set('INFINITY_PROGRAM', infinity_exe.full_path())
cli_env.set('INFINITY_FAKE_DAEMON', fake_infinityd.full_path())
foreach name : ['cli-chat', 'cli-commands', 'cli-files', 'cli-identity', 'cli-listings', 'cli-options', 'cli-run', 'cli-start']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: cli_test_dep),
    suite: 'dbus', protocol: 'tap', env: cli_env, depends: [infinity_exe, fake_infinityd],
    timeout: name == 'cli-start' ? 120 : 60, priority: name == 'cli-start' ? 2 : 0)
endforeach

test('cli-help', executable('test-cli-help', 'test-cli-help.c', dependencies: cli_test_dep),
  suite: 'unit', protocol: 'tap', env: cli_env, depends: [infinity_exe, task_programs, task_forms],
  timeout: 60)

manual_arguments = [infinityd, files('../../daemon/infinityd.1'),
  files('../../packaging/deploy/infinity-deploy', '../../packaging/deploy/infinity-deploy.1')]
foreach program : task_programs
  manual_arguments += [program, files('../../tasks/' + program.name() + '.1')]
endforeach
test('manuals', find_program('python3'), args: [files('test-manuals.py'), manual_arguments],
  suite: 'unit', protocol: 'tap', env: test_env)
