result_builder_lib = static_library('result-builder', 'result-builder.c', dependencies: results_dep)

foreach name : ['inf-export-rules', 'inf-output-rule', 'inf-result-manifest', 'inf-results', 'inf-results-export']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', link_with: result_builder_lib, dependencies: results_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

test('inf-result-index',
  executable('test-inf-result-index', 'test-inf-result-index.c', dependencies: results_dep),
  suite: 'unit', protocol: 'tap', env: test_env)
