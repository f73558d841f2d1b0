mpi_hello = executable('mpi-hello', 'mpi-hello.c', dependencies: mpi_dep)
escape = executable('escape', 'escape.c')

test_job_lib = static_library('test-job', 'test-job.c', dependencies: grid_mpi_dep)

sandbox_test_env = test_env
sandbox_test_env.set('INFINITY_LIBEXEC_DIR', meson.project_build_root() / 'grid')

sandbox_test_programs = [infinity_sandbox, infinity_step, infinity_tee, mpi_hello, escape]
foreach name : ['sandbox-mpi', 'sandbox-containment', 'sandbox-lifetime']
  exe = executable('test-' + name, 'test-' + name + '.c',
    link_with: test_job_lib, dependencies: grid_mpi_dep)
  test(name, exe, depends: sandbox_test_programs,
    suite: ['mpi', 'root', 'namespaces'], protocol: 'tap', env: sandbox_test_env, timeout: 180)
endforeach

script_test = executable('test-sandbox-script', 'test-sandbox-script.c',
  link_with: test_job_lib, dependencies: grid_mpi_dep)
test('sandbox-script', script_test, args: ['--skip-prefix', '/script/long'], depends: sandbox_test_programs,
  suite: ['mpi', 'root', 'namespaces'], protocol: 'tap', env: sandbox_test_env, timeout: 180)
test('sandbox-script-long', script_test, args: ['-p', '/script/long'], depends: sandbox_test_programs,
  suite: ['mpi', 'root', 'long'], protocol: 'tap', env: sandbox_test_env, timeout: 180)

test('sandbox-freezer',
  executable('test-sandbox-freezer', 'test-sandbox-freezer.c',
    link_with: test_job_lib, dependencies: grid_mpi_dep),
  depends: sandbox_test_programs,
  suite: ['mpi', 'root', 'namespaces'], protocol: 'tap', env: sandbox_test_env, timeout: 180)

# AddressSanitizer would add its own memory to what this program holds.
hold_memory = executable('hold-memory', 'hold-memory.c', dependencies: threads_dep,
  c_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all')
memory_test = executable('test-sandbox-memory', 'test-sandbox-memory.c',
  link_with: test_job_lib, dependencies: grid_mpi_dep)
test('sandbox-memory', memory_test, args: ['--skip-prefix', '/memory/busy'],
  depends: [sandbox_test_programs, hold_memory],
  suite: ['mpi', 'root', 'namespaces'], protocol: 'tap', env: sandbox_test_env, timeout: 180, priority: 1)
# These cases occupy four cores for ten seconds.
test('sandbox-memory-busy', memory_test, args: ['-p', '/memory/busy'], depends: sandbox_test_programs,
  suite: ['mpi', 'root', 'long'], protocol: 'tap', env: sandbox_test_env, timeout: 180)

test('sandbox-root',
  executable('test-sandbox-root', 'test-sandbox-root.c',
    link_with: test_job_lib, dependencies: grid_mpi_dep),
  depends: [infinity_sandbox, infinity_folder],
  suite: ['mpi', 'root', 'fuse', 'namespaces'], protocol: 'tap', env: sandbox_test_env, timeout: 180)

foreach name : ['inf-process-tree', 'inf-sandbox-message', 'inf-sandbox-probe', 'inf-tcp-syn']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_sandbox_helper_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
