grid_credits_lib = static_library('inf-grid-credits',
  'inf-balance-checker.c',
  'inf-grant-source.c',
  'inf-pair-sync.c',
  dependencies: [grid_ledger_dep, dht_dep])

grid_credits_dep = declare_dependency(
  link_with: grid_credits_lib,
  dependencies: [grid_ledger_dep, dht_dep])
