foreach name : ['inf-certificate', 'inf-enrollment', 'inf-identity-file', 'inf-keypair', 'inf-lockout',
                'inf-membership', 'inf-node-name', 'inf-peer-id', 'inf-sealed-identity', 'inf-signed']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: identity_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
