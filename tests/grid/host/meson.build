foreach name : ['inf-host-policy', 'inf-input-cache', 'inf-lease-dir', 'inf-lease-log', 'inf-waitlist']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_host_dep),
    suite: ['unit', name == 'inf-lease-dir' ? 'root' : []], protocol: 'tap', env: test_env)
endforeach
