test('inf-rpc',
  executable('test-inf-rpc', 'test-inf-rpc.c',
    link_with: [link_fixture, fake_disk], dependencies: [rpc_dep, ssh_dep]),
  suite: 'unit', protocol: 'tap', env: test_env, timeout: 60)
