foreach name : ['inf-http-framing', 'inf-outside-address', 'inf-proxy', 'inf-proxy-request', 'inf-forwarder']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_internet_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
