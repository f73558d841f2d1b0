foreach name : ['inf-confined', 'inf-image', 'inf-learned-software', 'inf-manifest', 'inf-missing', 'inf-pack', 'inf-script-scan', 'inf-file-cache']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_software_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

foreach name : ['inf-hash-cache', 'inf-software-finder']
  test(name,
    executable('test-' + name, 'detect/test-' + name + '.c', dependencies: grid_software_dep),
    suite: ['unit', name == 'inf-software-finder' ? 'long' : []],
    protocol: 'tap', env: test_env, timeout: 300, priority: 1)
endforeach
