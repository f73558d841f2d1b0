link_fixture = static_library('link-fixture', 'link-fixture.c',
  dependencies: [link_dep, ssh_dep])

foreach path : ['inf-links-call', 'inf-links-channel', 'inf-links-handshake', 'inf-links-hostile',
    'mux/inf-link-mux']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c',
      link_with: link_fixture, dependencies: [link_dep, ssh_dep]),
    suite: 'unit', protocol: 'tap', env: test_env, timeout: 60)
endforeach
