grid_ledger_lib = static_library('inf-grid-ledger',
  'inf-account-head.c',
  'inf-account.c',
  'inf-entry.c',
  'inf-ledger-balance.c',
  'inf-ledger-claim.c',
  'inf-ledger-escrow.c',
  'inf-ledger-history.c',
  'inf-ledger-statement.c',
  'inf-ledger-transaction.c',
  'inf-ledger.c',
  dependencies: [identity_dep, db_dep])

grid_ledger_dep = declare_dependency(
  link_with: grid_ledger_lib,
  dependencies: [identity_dep, db_dep])
