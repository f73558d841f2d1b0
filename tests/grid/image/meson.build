foreach name : ['inf-image']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_detect_dep),
    suite: 'unit', protocol: 'tap', env: software_test_env, depends: infinity_sandbox)
endforeach
