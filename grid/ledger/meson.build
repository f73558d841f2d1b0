grid_ledger_lib = static_library('inf-grid-ledger',
  'inf-ledger-balance.c',
  'inf-ledger-claim.c',
  'inf-ledger-escrow.c',
  'inf-ledger-pairs.c',
  'inf-ledger-statement.c',
  'inf-ledger-transaction.c',
  'inf-ledger.c',
  'inf-pair-record.c',
  dependencies: [grid_lease_dep, db_dep])

grid_ledger_dep = declare_dependency(
  link_with: grid_ledger_lib,
  dependencies: [grid_lease_dep, db_dep])
