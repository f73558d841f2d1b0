foreach name : [
  'inf-ledger',
  'inf-pair-record',
  'inf-standby-lease',
]
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: [grid_credits_dep, sqlite_dep]),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

test('inf-ledger-crash',
  executable('test-inf-ledger-crash', 'test-inf-ledger-crash.c', link_with: fake_disk,
    dependencies: [grid_credits_dep, sqlite_dep]),
  suite: ['unit', 'long'], protocol: 'tap', env: test_env, timeout: 400, priority: 1)

test('inf-credits',
  executable('test-inf-credits', 'test-inf-credits.c', 'inf-credits-world.c', link_with: fake_disk,
    dependencies: [grid_credits_dep, grid_host_dep, grid_submit_dep, sqlite_dep]),
  suite: 'unit', protocol: 'tap', env: test_env, timeout: 240)

always_wrapped = ['inf_clock_get_boottime_us', 'inf_dht_get_async', 'inf_dht_list_replicas',
  'inf_membership_get_keypair', 'inf_membership_list', 'inf_rpc_add_handler']
foreach name, wrapped : {
  'inf-account-reader': ['inf_rpc_call_async'],
  'inf-balance-checker': ['inf_account_reader_sum', 'inf_membership_get_granted', 'inf_membership_lookup'],
}
  test(name,
    executable('test-' + name, 'test-' + name + '.c',
      link_args: '-Wl,--wrap=' + ',--wrap='.join(always_wrapped + wrapped), dependencies: grid_credits_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
