foreach path : ['lease/inf-quotas', 'lease/inf-host-policy', 'stage/inf-lease-dir',
    'run/inf-lease-log', 'inf-lease-machine', 'run/inf-lease-spool', 'plan/inf-waitlist']
  name = fs.name(path)
  test(name,
    executable('test-' + name, fs.parent(path) / 'test-' + name + '.c', dependencies: grid_host_dep),
    suite: ['unit', name == 'inf-lease-dir' ? 'root' : []], protocol: 'tap', env: test_env)
endforeach

test('inf-lease-files',
  executable('test-inf-lease-files', 'stage/test-inf-lease-files.c', link_with: link_fixture,
    dependencies: [grid_host_dep, grid_submit_dep, ssh_dep]),
  suite: 'unit', protocol: 'tap', env: test_env)

disk_hog = executable('disk-hog', 'run/disk-hog.c', dependencies: threads_dep,
  c_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all')
test('inf-disk-usage',
  executable('test-inf-disk-usage', 'run/test-inf-disk-usage.c', dependencies: grid_host_dep),
  suite: ['unit', 'root'], protocol: 'tap', env: test_env, depends: disk_hog)

signalled_append = executable('signalled-append', 'collect/signalled-append.c',
  c_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all')
test('inf-write-modes',
  executable('test-inf-write-modes', 'collect/test-inf-write-modes.c', dependencies: grid_host_dep),
  args: [infinity_opens.full_path(), signalled_append.full_path()],
  suite: 'unit', protocol: 'tap', env: test_env, depends: [infinity_opens, signalled_append])
