test('inf-shell', executable('test-inf-shell', 'test-inf-shell.c', dependencies: grid_detect_dep),
  suite: 'unit', protocol: 'tap')
