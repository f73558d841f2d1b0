foreach name : ['inf-export-rules', 'inf-output-rule', 'inf-result-manifest', 'inf-results', 'inf-results-export']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: results_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
