test('inf-folder-client',
  executable('test-inf-folder-client', 'test-inf-folder-client.c', dependencies: grid_folder_dep),
  suite: 'unit', protocol: 'tap', env: test_env)
