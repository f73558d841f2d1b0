fake_net = static_library('fake-net', 'fake-net.c', 'fake-peers.c', dependencies: gossip_dep)

foreach path : ['inf-clone-check',
    'inf-gossip', 'inf-gossip-core', 'inf-gossip-storage', 'inf-gossip-state', 'inf-peer-cache', 'message/inf-accusation',
    'message/inf-address', 'message/inf-coordinate', 'message/inf-datagram-seal', 'message/inf-digest-message',
    'message/inf-heartbeat', 'message/inf-peer-info',
    'message/inf-probe-message', 'message/inf-peer-record', 'socket/inf-source-limiter',
    'socket/inf-tcp-prober', 'swim/inf-verify-cache', 'swim/inf-local-health', 'swim/inf-observed',
    'swim/inf-probe-schedule', 'swim/inf-roster', 'swim/inf-rtt', 'swim/inf-rumor-queue', 'swim/inf-suspicion',
    'swim/inf-swim', 'swim/inf-swim-bootstrap', 'swim/inf-swim-messages', 'swim/inf-swim-probes',
    'swim/inf-swim-self', 'swim/inf-swim-suspects', 'swim/inf-swim-sync', 'swim/inf-want-list']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', link_with: fake_net,
      dependencies: gossip_dep),
    suite: 'unit', protocol: 'tap', env: test_env, timeout: 90)
endforeach
