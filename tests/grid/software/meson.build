software_test_env = test_env
software_test_env.set('INFINITY_LIBEXEC_DIR', meson.project_build_root() / 'grid')

foreach name : ['inf-confined', 'inf-manifest', 'inf-missing']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_software_dep),
    suite: 'unit', protocol: 'tap', env: software_test_env, depends: infinity_sandbox)
endforeach
