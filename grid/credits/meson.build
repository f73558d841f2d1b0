grid_credits_lib = static_library('inf-grid-credits',
  'inf-account-reader.c',
  'inf-balance-checker.c',
  'inf-grant-source.c',
  'inf-ledger-balance.c',
  'inf-ledger-claim.c',
  'inf-ledger-core-time.c',
  'inf-ledger-escrow.c',
  'inf-ledger-pairs.c',
  'inf-ledger-statement.c',
  'inf-ledger-transaction.c',
  'inf-ledger.c',
  'inf-pair-record.c',
  'inf-pair-sync.c',
  'inf-standby-lease.c',
  c_pch: '../..' / gio_pch,
  dependencies: [grid_lease_dep, dht_dep])

grid_credits_dep = declare_dependency(
  link_with: grid_credits_lib,
  dependencies: [grid_lease_dep, dht_dep])
