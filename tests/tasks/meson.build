unit_tests = {
  'inf-json-text': tasks_pure_dep,
  'inf-output-file': tasks_pure_dep,
  'fetch/inf-fetch-list': tasks_fetch_dep,
  'fetch/inf-fetch-options': tasks_fetch_dep,
  'fetch/inf-robots': tasks_fetch_dep,
  'integers/inf-block-reader': tasks_pure_dep,
  'integers/inf-decimal': tasks_pure_dep,
  'integers/inf-integer-options': tasks_pure_dep,
  'integers/inf-integer-parser': tasks_pure_dep,
  'integers/inf-product': tasks_pure_dep,
  'integers/inf-sum': tasks_pure_dep,
}
foreach path, dep : unit_tests
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: [glib_dep, dep]),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

python = find_program('python3')
foreach name : ['task-results', 'task-failures', 'task-fetch', 'task-requests']
  test(name, python, args: files('test-' + name + '.py'), env: test_env,
    suite: ['mpi', name in ['task-requests', 'task-results'] ? 'long' : []], depends: task_programs, timeout: 120,
    priority: 1)
endforeach

# Compares each catalog entry with the options that its program accepts.
task_names = []
foreach program : task_programs
  task_names += program.name()
endforeach
test('task-catalog', python, args: [files('test-task-catalog.py'), meson.project_source_root(), task_names],
  suite: 'mpi', env: test_env, depends: [task_programs, task_forms], timeout: 120)
