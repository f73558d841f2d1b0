foreach name : ['inf-peer-network', 'inf-reachability']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: membership_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
