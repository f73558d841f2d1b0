dht_cluster = static_library('dht-cluster', 'dht-cluster.c', 'dht-history.c',
  '../../sim/inf-event-queue.c', '../../sim/inf-sim-random.c',
  dependencies: table_dep)

test('inf-dht-core',
  executable('test-inf-dht-core', 'test-inf-dht-core.c',
    link_with: dht_cluster, dependencies: table_dep),
  suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)

test('inf-dht',
  executable('test-inf-dht', 'test-inf-dht.c',
    link_with: link_fixture, dependencies: [table_dep, ssh_dep]),
  suite: 'unit', protocol: 'tap', env: test_env, timeout: 60)

test('inf-dht-recovery',
  executable('test-inf-dht-recovery', 'test-inf-dht-recovery.c', dependencies: table_dep),
  suite: 'unit', protocol: 'tap', env: test_env, timeout: 60)

test('inf-dht-planner',
  executable('test-inf-dht-planner', 'test-inf-dht-planner.c', dependencies: table_dep),
  suite: 'unit', protocol: 'tap', env: test_env)
