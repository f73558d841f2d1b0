# This test installs the build tree without rebuilding, so everything must be built first.
test('install', find_program('python3'),
  args: [files('test-install.py'), meson.project_build_root(), prefix, has_apps.to_string(),
    find_program('meson').full_path()],
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 90)

test('hardening', find_program('test-hardening.sh'),
  args: [is_fortified.to_string('yes', 'no'), infinityd, infinity_exe, infinity_sandbox], suite: 'unit')

# The archive cannot bundle the sanitizers.
if host_machine.cpu_family() == 'x86_64' and not get_option('sanitize')
  foreach group, suite : {'basic': ['lab', 'long'], 'conda': 'slow'}
    test('portable-' + group, find_program('test-portable.py'), args: [meson.project_build_root(), group],
      suite: suite, protocol: 'tap', env: test_env, timeout: 600, depends: demo_programs)
  endforeach
  test('deploy', find_program('test-deploy.py'), args: meson.project_build_root(),
    suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 600, depends: [demo_programs, grid_machine])
  test('from-clone', find_program('test-from-clone.py'), args: meson.project_build_root(),
    suite: 'slow', protocol: 'tap', env: test_env, timeout: 1200, depends: demo_programs)
  test('night', find_program('test-night.py'), args: meson.project_build_root(),
    suite: 'slow', protocol: 'tap', env: test_env, timeout: 900, depends: [demo_programs, grid_machine])
endif
