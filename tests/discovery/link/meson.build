link_fixture = static_library('link-fixture', 'link-fixture.c',
  dependencies: [link_dep, ssh_dep])

foreach path : ['inf-links-call', 'inf-links-channel', 'inf-links-handshake', 'inf-links-hostile',
    'inf-links-idle', 'inf-links-relay', 'inf-links-resume', 'inf-links-socket', 'mux/inf-link-mux']
  name = fs.name(path)
  program = executable('test-' + name, fs.parent(path) / 'test-' + name + '.c',
    link_with: link_fixture, dependencies: [link_dep, ssh_dep])
  test(name, program, suite: ['unit', name == 'inf-links-handshake' ? 'timed' : []],
    protocol: 'tap', env: test_env, timeout: 60)
  if name == 'inf-links-call'
    test('inf-links-stall', program,
      args: ['-m', 'slow', '-p', '/links/call/survives-stalled-main-loop'],
      suite: 'long', protocol: 'tap', env: test_env, timeout: 60)
  elif name == 'inf-links-relay'
    test('inf-links-relay-stall', program, args: ['-m', 'slow', '-p', '/links/relay/stalls'],
      suite: 'long', protocol: 'tap', env: test_env, timeout: 60)
  endif
endforeach
