software_test_env = test_env
software_test_env.set('INFINITY_LIBEXEC_DIR', meson.project_build_root() / 'grid')

foreach name : ['inf-confined', 'inf-image', 'inf-learned-software', 'inf-manifest', 'inf-missing', 'inf-pack', 'inf-replay', 'inf-script-scan', 'inf-file-cache']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_software_dep),
    suite: 'unit', protocol: 'tap', env: software_test_env, depends: infinity_sandbox)
endforeach

foreach name : ['inf-hash-cache', 'inf-software-finder']
  test(name,
    executable('test-' + name, 'detect/test-' + name + '.c', dependencies: grid_software_dep),
    suite: ['unit', name == 'inf-software-finder' ? 'long' : []],
    protocol: 'tap', env: software_test_env, depends: infinity_sandbox, timeout: 300, priority: 1)
endforeach
