test('inf-listing',
  executable('test-inf-listing', 'test-inf-listing.c', dependencies: common_dep),
  args: infinity_opens.full_path(), suite: 'unit', protocol: 'tap', env: test_env, depends: infinity_opens)
