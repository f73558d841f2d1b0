seal_records_dep = declare_dependency(sources: [seal_record_sources, aead_sources],
  include_directories: root_inc, dependencies: gcrypt_dep)

test('inf-seal-records',
  executable('test-inf-seal-records', 'test-inf-seal-records.c', dependencies: [glib_dep, seal_records_dep, crypto_dep]),
  suite: 'unit', protocol: 'tap', env: test_env)

test('inf-sealed-socket',
  executable('test-inf-sealed-socket', 'test-inf-sealed-socket.c', sealed_socket_sources,
    dependencies: [glib_dep, seal_records_dep, threads_dep]),
  suite: 'unit', protocol: 'tap', env: test_env)
