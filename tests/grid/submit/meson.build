foreach path : ['inf-job-log', 'inf-job-stager', 'inf-job-stdin', 'plan/inf-plan', 'plan/inf-schedule']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: grid_submit_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

# The meters of both sides have to agree.
test('inf-meter',
  executable('test-inf-meter', 'test-inf-meter.c', dependencies: [grid_host_dep, grid_submit_dep]),
  suite: 'unit', protocol: 'tap', env: test_env)
