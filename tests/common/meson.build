foreach name : ['inf-backoff', 'inf-base32', 'inf-copy', 'inf-error', 'inf-fd', 'inf-gpu-offer', 'inf-hint', 'inf-json', 'inf-log-sanitizer', 'inf-message-body', 'inf-name-list', 'inf-object', 'inf-paths', 'inf-protocols', 'inf-rate-limiter', 'inf-quantity', 'inf-record', 'inf-record-text', 'inf-sanitize', 'inf-sha256', 'inf-slurm-query', 'inf-sparse', 'inf-state-dir', 'inf-text-file', 'inf-thread-pool', 'inf-traffic', 'inf-tree', 'inf-wire']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: views_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

test('inf-parallel', executable('test-inf-parallel', 'test-inf-parallel.c', dependencies: common_dep),
  suite: 'unit', protocol: 'tap', env: test_env)

test('record-names', find_program('test-record-names.py'), suite: 'unit')

fake_disk = static_library('fake-disk', 'fake-disk.c', 'inf-crash-vfs.c', 'vfs-hooks.c',
  dependencies: db_dep)
test('inf-db',
  executable('test-inf-db', 'test-inf-db.c', link_with: fake_disk, dependencies: db_dep),
  suite: 'unit', protocol: 'tap', env: test_env, timeout: 120)
