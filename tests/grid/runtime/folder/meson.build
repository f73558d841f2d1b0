foreach name : ['inf-folder-client', 'inf-folder-nodes', 'inf-folder-readahead']
  test(name, executable('test-' + name, 'test-' + name + '.c', dependencies: grid_folder_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
