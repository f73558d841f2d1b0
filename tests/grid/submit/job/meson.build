job_fixture_lib = static_library('job-fixture', 'job-fixture.c', dependencies: grid_job_dep)

foreach name : ['inf-job', 'inf-job-random', 'inf-job-spec', 'inf-job-store', 'inf-job-failures',
                'inf-run-suspension', 'inf-builtin-form', 'inf-script-changes']
  test(name,
    executable('test-' + name, 'test-' + name + '.c',
      link_with: job_fixture_lib, dependencies: grid_job_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach
