foreach name : [
  'inf-registration',
  'inf-registry-grid',
  'inf-resource-table',
  'inf-search',
  'inf-election',
]
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: registry_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
