foreach name : ['inf-hash-cache', 'inf-learned-software', 'inf-replay', 'inf-script-scan']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_detect_dep),
    suite: 'unit', protocol: 'tap', env: software_test_env, depends: infinity_sandbox)
endforeach

test('inf-software-finder',
  executable('test-inf-software-finder', 'test-inf-software-finder.c', dependencies: grid_detect_dep),
  suite: ['unit', 'long'],
  protocol: 'tap', env: software_test_env, depends: infinity_sandbox, timeout: 300, priority: 1)
