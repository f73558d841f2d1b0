foreach path : ['inf-election', 'inf-registration', 'inf-registry-grid', 'inf-resource-table',
    'file-search/inf-search']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: registry_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
