test('inf-job-net',
  executable('test-inf-job-net', 'test-inf-job-net.c', dependencies: grid_net_dep),
  suite: 'unit', protocol: 'tap', env: test_env)
