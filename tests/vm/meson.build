# Refuses what a container refuses by default. .ci/run --full also runs the demo under it.
refuse_namespaces = executable('refuse-namespaces', 'refuse-namespaces.c',
  dependencies: seccomp_dep)
test('refused', find_program('test-refused.sh'), args: [refuse_namespaces, infinity_exe],
  suite: 'unit', env: test_env, depends: lab_programs)
test('advice', find_program('test-advice.sh'), args: [refuse_namespaces, infinity_exe],
  suite: 'lab', env: test_env, depends: grid_programs)

# These boot a virtual machine. The first run also has to build its disk image.
test('service', find_program('test-service.sh'), args: meson.project_build_root(),
  suite: ['vm', 'long'], protocol: 'tap', env: test_env, timeout: 600, priority: 2,
  depends: [infinity_exe, infinityd, infinity_sandbox, infinity_step, infinity_tee, grid_payload])

test('system-unit', find_program('test-system-unit.sh'), args: meson.project_build_root(),
  suite: ['vm', 'long'], protocol: 'tap', env: test_env, timeout: 600, priority: 2,
  depends: [demo_programs, hold_memory])

# The portable archive cannot bundle the sanitizers.
if host_machine.cpu_family() == 'x86_64' and not get_option('sanitize')
  test('shared-home', find_program('test-shared-home.sh'), args: meson.project_build_root(),
    suite: ['vm', 'long'], protocol: 'tap', env: test_env, timeout: 1200, priority: 2,
    depends: demo_programs)
endif

# These test the output of `./dev package --image`, and are skipped without it.
test('package', find_program('test-package.sh'), args: meson.project_build_root() / 'package',
  suite: 'slow', protocol: 'tap', timeout: 900)
test('image', find_program('test-image.py'), args: meson.project_build_root(),
  suite: 'slow', timeout: 600,
  depends: [lab_programs, infinity_exe, infinityd, infinity_sandbox, infinity_step, infinity_tee, task_programs,
    task_forms])

# This tests the output of `./dev package --stick`, and is skipped without it. It runs alone, because
# an emulated machine without a core of its own misses the deadlines of its leases.
test('stick', find_program('test-stick.py'), args: meson.project_build_root(),
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 5400, depends: demo_programs,
  is_parallel: false, priority: -1)
