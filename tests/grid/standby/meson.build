foreach name : ['inf-job-copy', 'inf-standby-store']
  test(name, executable('test-' + name, 'test-' + name + '.c', dependencies: grid_standby_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
