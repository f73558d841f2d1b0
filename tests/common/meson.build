foreach name : ['inf-activation', 'inf-backoff', 'inf-base32', 'inf-batch-script', 'inf-cause', 'inf-confined', 'inf-copy', 'inf-error', 'inf-fd', 'inf-hours-text', 'inf-job-file', 'inf-json', 'inf-message-body', 'inf-name-list', 'inf-paths', 'inf-protocols', 'inf-rate-limiter', 'inf-quantity', 'inf-record', 'inf-record-text', 'inf-report-filter', 'inf-sha256', 'inf-sparse', 'inf-state-dir', 'inf-thread-pool', 'inf-tree', 'inf-unsent-arguments', 'inf-wire']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: common_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

test('record-names', find_program('test-record-names.py'), suite: 'unit')

fake_disk = static_library('fake-disk', 'fake-disk.c', 'inf-crash-vfs.c', 'vfs-hooks.c',
  dependencies: db_dep)
test('inf-db',
  executable('test-inf-db', 'test-inf-db.c', link_with: fake_disk, dependencies: db_dep),
  suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)
