subdir('job')

foreach path : ['run/inf-job-log', 'inputs/inf-job-snapshot',
    'run/inf-job-stdin', 'stage/inf-tree-upload', 'plan/inf-job-fit', 'plan/inf-plan', 'plan/inf-schedule',
    'array/inf-array', 'job/inf-sent-files', 'result/inf-rebase', 'task/inf-task-csv',
    'task/inf-task-pager',
    'task/inf-job-table', 'inputs/inf-git-objects', 'run/inf-log-answer', 'inf-job-dependencies']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: grid_submit_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

test('inf-job-runner',
  executable('test-inf-job-runner', 'run/test-inf-job-runner.c', link_with: job_fixture_lib,
    dependencies: grid_submit_dep),
  suite: 'unit', protocol: 'tap', env: test_env)

test('inf-lease-client',
  executable('test-inf-lease-client', 'lease/test-inf-lease-client.c', link_with: link_fixture,
    dependencies: [grid_submit_dep, ssh_dep]),
  suite: 'unit', protocol: 'tap', env: test_env)

# The meters of both sides have to agree.
test('inf-meter',
  executable('test-inf-meter', 'lease/test-inf-meter.c', dependencies: [grid_host_dep, grid_submit_dep]),
  suite: 'unit', protocol: 'tap', env: test_env)

test_killed_merge = executable('test-killed-merge', 'result/test-killed-merge.c',
  link_with: job_fixture_lib, dependencies: [grid_submit_dep, seccomp_dep])
foreach kind : ['plain', 'array']
  test('killed-merge-' + kind, test_killed_merge, args: ['-p', '/killed-merge/' + kind],
    suite: 'unit', protocol: 'tap', env: test_env, timeout: 300, priority: 1)
endforeach

test('inf-result-writer',
  executable('test-inf-result-writer', 'result/test-inf-result-writer.c', link_with: job_fixture_lib,
    dependencies: grid_submit_dep),
  suite: 'unit', protocol: 'tap', env: test_env)
