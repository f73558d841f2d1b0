foreach name : ['inf-arguments', 'inf-activation', 'inf-job-script', 'inf-file-list', 'inf-ignore-file', 'inf-job-file',
                'inf-array-parameters', 'inf-row-file', 'inf-decimal-range', 'inf-slurm-options', 'inf-tools']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: spec_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
