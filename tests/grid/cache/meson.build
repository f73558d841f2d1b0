foreach name : ['inf-file-cache', 'inf-pack']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_cache_dep),
    suite: 'unit', protocol: 'tap', env: software_test_env, depends: infinity_sandbox)
endforeach
