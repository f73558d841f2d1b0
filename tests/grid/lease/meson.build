foreach name : ['inf-job-messages', 'inf-lease', 'inf-price', 'inf-standby-messages', 'inf-voucher']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_lease_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
