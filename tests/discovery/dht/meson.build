dht_sim = static_library('dht-sim', 'dht-checker.c', 'dht-client.c', 'dht-sim.c',
  '../../fuzz/fuzz-grid.c', '../../sim/inf-event-queue.c',
  dependencies: dht_dep)

foreach name : ['availability', 'consistency', 'liars', 'operations']
  program = executable('test-inf-dht-' + name, 'test-inf-dht-' + name + '.c',
    link_with: dht_sim, dependencies: dht_dep)
  test('inf-dht-' + name, program, suite: 'unit', protocol: 'tap', env: test_env, timeout: 180)
  if name == 'consistency'
    test('inf-dht-100-runs', program, args: ['-m', 'thorough'],
      suite: 'long', protocol: 'tap', env: test_env, timeout: 900)
  elif name == 'availability'
    test('inf-dht-40-nodes', program, args: ['-m', 'thorough', '-p', '/dht/shutdown/many-at-once'],
      suite: 'long', protocol: 'tap', env: test_env, timeout: 300)
  endif
endforeach

test('inf-dht',
  executable('test-inf-dht', 'test-inf-dht.c',
    link_with: link_fixture, dependencies: [dht_dep, ssh_dep]),
  suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)
