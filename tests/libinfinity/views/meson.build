foreach name : ['inf-cause', 'inf-hours-text', 'inf-progress-line', 'inf-report-filter',
  'inf-standby-text']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: views_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
