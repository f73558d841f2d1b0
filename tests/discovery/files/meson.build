foreach path : ['inf-owner-files', 'inf-store', 'inf-store-batch', 'swarm/inf-swarm-plan']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: files_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

foreach path : ['inf-files', 'inf-transfer-queue', 'swarm/inf-swarm']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c',
      link_with: link_fixture, dependencies: [files_dep, ssh_dep]),
    suite: ['unit', name == 'inf-swarm' ? 'long' : []], protocol: 'tap', env: test_env, timeout: 120, priority: 2)
endforeach
