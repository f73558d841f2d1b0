common_lib = static_library('inf-common',
  'inf-activation.c',
  'inf-autostart.c',
  'inf-backoff.c',
  'inf-base32.c',
  'inf-batch-script.c',
  'inf-clock.c',
  'inf-copy.c',
  'inf-credits.c',
  'inf-damaged-file.c',
  'inf-environment.c',
  'inf-error.c',
  'inf-host-slots.c',
  'inf-job-file.c',
  'inf-job-folder.c',
  'inf-job-paths.c',
  'inf-json.c',
  'inf-name-list.c',
  'inf-namespaces-remedy.c',
  'inf-paths.c',
  'inf-protocols.c',
  'inf-pyenv.c',
  'inf-rate-limiter.c',
  'inf-report-filter.c',
  'inf-sanitize.c',
  'inf-sha256.c',
  'inf-shell-lexer.c',
  'inf-signal.c',
  'inf-sparse.c',
  'inf-task-arguments.c',
  'inf-tree.c',
  'inf-unsent-arguments.c',
  'inf-wire.c',
  'record/inf-field.c',
  'record/inf-message.c',
  'record/inf-record.c',
  include_directories: root_inc,
  c_pch: gio_pch,
  dependencies: [gio_dep, crypto_dep, json_dep])

common_dep = declare_dependency(
  link_with: common_lib,
  include_directories: root_inc,
  dependencies: [gio_dep, crypto_dep, json_dep])

# A separate library, so that clients do not link SQLite.
db_lib = static_library('inf-db',
  'inf-db.c',
  'inf-db-sync.c',
  dependencies: [common_dep, sqlite_dep, threads_dep])

db_dep = declare_dependency(
  link_with: db_lib,
  dependencies: [common_dep, sqlite_dep, threads_dep])
