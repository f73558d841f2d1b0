foreach name : ['inf-fetch-plan', 'inf-object-stream', 'inf-owner-files', 'inf-store', 'inf-swarm-plan', 'inf-traffic']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: files_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

foreach name : ['inf-files', 'inf-swarm', 'inf-transfer-queue']
  test(name,
    executable('test-' + name, 'test-' + name + '.c',
      link_with: link_fixture, dependencies: [files_dep, ssh_dep]),
    suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)
endforeach
