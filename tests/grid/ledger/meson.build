foreach name : [
  'inf-account',
  'inf-account-head',
  'inf-entry',
  'inf-ledger',
]
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: [grid_ledger_dep, sqlite_dep]),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

test('inf-ledger-crash',
  executable('test-inf-ledger-crash', 'test-inf-ledger-crash.c', link_with: fake_disk,
    dependencies: [grid_ledger_dep, sqlite_dep]),
  suite: 'unit', protocol: 'tap', env: test_env, timeout: 240)

test('inf-credits',
  executable('test-inf-credits', 'test-inf-credits.c', 'inf-credits-world.c', link_with: fake_disk,
    dependencies: [grid_ledger_dep, grid_host_dep, grid_submit_dep, sqlite_dep]),
  suite: 'unit', protocol: 'tap', env: test_env, timeout: 240)
