faulty_node = executable('faulty-node', '../../../daemon/infinityd.c', 'faulty-scanners.c',
  link_args: ['-Wl,--wrap=inf_input_scan_run', '-Wl,--wrap=inf_job_software_find'], dependencies: daemon_dep)

test('grid-gate', find_program('test-gate.py'), args: meson.project_build_root(),
  suite: ['lab', 'long', 'sanitized'], protocol: 'tap', env: test_env, timeout: 400,
  depends: [grid_programs, faulty_node], priority: 1)
test('grid-place-rule', find_program('test-place-rule.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 600, depends: grid_programs, priority: 1)
