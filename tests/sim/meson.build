sim_lib = static_library('inf-sim',
  'inf-event-queue.c',
  'inf-population.c',
  'inf-push-model.c',
  'inf-scenario-deaths.c',
  'inf-scenario-join.c',
  'inf-scenario-kill.c',
  'inf-scenario-memory.c',
  'inf-scenario-partition.c',
  'inf-scenario-remove.c',
  'inf-scenario-rounds.c',
  'inf-scenario-traffic.c',
  'inf-scenario.c',
  'inf-sim-tcp-probe.c',
  'inf-sim-net.c',
  'inf-sim-nodes.c',
  'inf-sim-random.c',
  'inf-sim-row.c',
  'inf-sim-table.c',
  'inf-sim-wire.c',
  'inf-sim.c',
  dependencies: [gossip_dep, math_dep])

sim_dep = declare_dependency(
  link_with: sim_lib,
  dependencies: [gossip_dep, math_dep])

executable('gossip', 'gossip.c', dependencies: sim_dep)

swarm_sim = executable('swarm', 'swarm.c', dependencies: files_dep)
foreach hosts : ['3', '64']
  test('swarm-of-' + hosts, swarm_sim, args: [hosts, '1'], suite: 'unit', env: test_env)
endforeach

foreach name : ['inf-event-queue', 'inf-push-model', 'inf-scenario', 'inf-sim']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: sim_dep),
    suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)
endforeach
