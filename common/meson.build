common_lib = static_library('inf-common',
  'inf-autostart.c',
  'inf-backoff.c',
  'inf-base32.c',
  'inf-clock.c',
  'inf-copy.c',
  'inf-credits.c',
  'inf-damaged-file.c',
  'inf-error.c',
  'inf-fd.c',
  'inf-host-port.c',
  'inf-json.c',
  'inf-name-list.c',
  'inf-namespaces-remedy.c',
  'inf-object.c',
  'inf-paths.c',
  'inf-portable.c',
  'inf-protocols.c',
  'inf-rate-limiter.c',
  'inf-traffic.c',
  'inf-quantity.c',
  'inf-sanitize.c',
  'inf-sha256.c',
  'inf-signal.c',
  'inf-sparse.c',
  'inf-state-file.c',
  'inf-symlink.c',
  'inf-thread-pool.c',
  'inf-tree.c',
  'inf-tree-remove.c',
  'inf-tree-writer.c',
  'inf-version.c',
  'inf-wire.c',
  'record/inf-field.c',
  'record/inf-field-filename.c',
  'record/inf-field-text.c',
  'record/inf-field-types.c',
  'record/inf-message.c',
  'record/inf-message-body.c',
  'record/inf-record.c',
  'record/inf-record-key-file.c',
  'record/inf-record-list.c',
  'record/inf-record-options.c',
  'record/inf-record-json.c',
  'record/inf-record-schema.c',
  'record/inf-socket-message.c',
  include_directories: root_inc,
  c_pch: gio_pch,
  dependencies: [gio_dep, crypto_dep, json_dep])

common_dep = declare_dependency(
  link_with: common_lib,
  include_directories: root_inc,
  dependencies: [gio_dep, crypto_dep, json_dep])

# For executables only; see inf-version.c.
commit_src = vcs_tag(input: 'inf-commit.c.in', output: 'inf-commit.c', fallback: '',
  command: ['sh', meson.project_source_root() / 'packaging/commit.sh'])

# A separate library, so that clients do not link SQLite.
db_lib = static_library('inf-db',
  'inf-db.c',
  'inf-db-sync.c',
  dependencies: [common_dep, sqlite_dep, threads_dep])

db_dep = declare_dependency(
  link_with: db_lib,
  dependencies: [common_dep, sqlite_dep, threads_dep])
