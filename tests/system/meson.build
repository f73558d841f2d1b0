# System tests: every node in the lab runs the programs from the build tree.
grid_fixture = static_library('grid-fixture',
  'fixture/grid-checks.c',
  'fixture/grid-fixture.c',
  'fixture/grid-jobs.c',
  'fixture/grid-logs.c',
  'fixture/grid-members.c',
  'fixture/grid-reference.c',
  'fixture/grid-chatter.c',
  'fixture/grid-views.c',
  dependencies: [lab_fixture_dep, json_dep])
grid_fixture_dep = declare_dependency(link_with: grid_fixture,
  dependencies: [lab_fixture_dep, json_dep])

# Programs that run inside the lab.
system_mpi = executable('system-mpi', 'system-mpi.c', dependencies: mpi_dep)
# Debian's Meson does not recognize GCC's version of OpenMP as a dependency.
script_ranks = executable('ranks', 'job-scripts/ranks.c', dependencies: mpi_dep,
  c_args: '-fopenmp', link_args: '-fopenmp')
grid_app = executable('grid-app', 'fixture/grid-app.c', dependencies: dbus_dep)
grid_clock = shared_module('grid-clock', 'fixture/grid-clock.c', name_prefix: '')
grid_corrupt = shared_module('grid-corrupt', 'fixture/grid-corrupt.c', name_prefix: '')
grid_faulty_host = executable('grid-faulty-host', '../../daemon/infinityd.c', 'fixture/grid-faulty-host.c',
  link_args: '-Wl,--wrap=inf_message_encode,--wrap=inf_bill_sign',
  dependencies: daemon_dep)
grid_newer_node = executable('grid-newer-node', '../../daemon/infinityd.c', 'fixture/grid-newer-node.c',
  link_args: '-Wl,--wrap=inf_protocols_get_own,--wrap=inf_protocols_compare',
  dependencies: daemon_dep)
grid_guest = executable('grid-guest', 'fixture/grid-guest.c', dependencies: grid_chat_dep)
grid_halt = shared_module('grid-halt', 'fixture/grid-halt.c', name_prefix: '', dependencies: glib_dep)
grid_machine = shared_module('grid-machine', 'fixture/grid-machine.c', name_prefix: '',
  c_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all')
grid_liar = executable('grid-liar', 'fixture/grid-liar.c', dependencies: gossip_dep)
# This stands in for a user's program. It forks thousands of times, which is too slow with a
# sanitizer.
grid_payload = executable('grid-payload', 'fixture/grid-payload.c',
  c_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all')
grid_replayer = executable('grid-replayer', 'fixture/grid-replayer.c')
grid_outsider = executable('grid-outsider', 'fixture/grid-outsider.c', dependencies: ssh_dep)

system_tests = {
  'grid-accounts': [],
  'grid-address-change': [],
  'grid-administrators': [],
  'grid-steps': [],
  'grid-cancel': [],
  'grid-budget': [],
  'grid-chat': [],
  'grid-chat-faults': [],
  'grid-checkpoint': [],
  'grid-checkpoint-copies': [],
  'grid-clone': [],
  'grid-cluster': [],
  'grid-containment': [],
  'grid-crash': [],
  'grid-credits': [],
  'grid-dbus-api': [],
  'grid-dependencies': [],
  'grid-detached': [],
  'grid-dht': [],
  'grid-dht-clients': [],
  'grid-discovery': [],
  'grid-every-state': [],
  'grid-extend': [],
  'grid-faulty-host': [],
  'grid-files': [],
  'grid-folders': [],
  'grid-fetch': [declare_dependency(
    compile_args: '-DWEB_SERVER="' + meson.project_source_root() / 'tests/tasks/stock_web_server.py' + '"')],
  'grid-hostile': [],
  'grid-http': [],
  'grid-impostor': [],
  'grid-inputs': [],
  'grid-internet': [declare_dependency(
    compile_args: '-DWEB_SERVER="' + meson.current_source_dir() / 'web-server.py' + '"')],
  'grid-job-scripts': [declare_dependency(
    compile_args: '-DSCRIPTS_DIR="' + meson.current_source_dir() / 'job-scripts' + '"')],
  'grid-join': [identity_dep],
  'grid-killed': [],
  'grid-large-files': [],
  'grid-names': [],
  'grid-node-loss': [],
  'grid-outage': [],
  'grid-outputs': [],
  'grid-owner': [],
  'grid-partition': [],
  'grid-peers': [],
  'grid-planning': [],
  'grid-queue': [],
  'grid-refusal': [],
  'grid-requeue': [],
  'grid-retention': [],
  'grid-resume': [],
  'grid-run': [],
  'grid-search': [],
  'grid-sharing': [],
  'grid-sockets': [],
  'grid-state': [],
  'grid-suspend': [],
  'grid-udp-blocked': [],
  'grid-usage': [],
  'grid-verify': [],
}
system_depends = [grid_programs, grid_app, grid_clock, grid_guest, grid_liar, grid_payload, grid_replayer,
  grid_faulty_host, grid_newer_node, grid_corrupt, grid_halt, grid_outsider, reference_sum_product, script_ranks, system_mpi]

# Tests that behave differently when infinityd runs as root: the job's user, the enforcement of
# limits and file ownership all change.
as_root_too = ['grid-cancel', 'grid-containment', 'grid-dbus-api', 'grid-run']
# Tests that check a deadline. ./dev test runs no CPU-heavy test at the same time.
timed = ['grid-cancel', 'grid-discovery', 'grid-http', 'grid-impostor', 'grid-node-loss', 'grid-partition', 'grid-search',
  'grid-suspend', 'grid-udp-blocked']
timed_case = '/usage/checkpoint-is-retrieved'
longest = ['grid-accounts', 'grid-steps', 'grid-chat', 'grid-cluster', 'grid-credits', 'grid-detached', 'grid-internet',
  'grid-killed', 'grid-run', 'grid-search', 'grid-usage']
# Tests that a plain ./dev test skips.
long = ['grid-accounts', 'grid-address-change', 'grid-administrators', 'grid-steps', 'grid-budget',
  'grid-chat-faults', 'grid-clone', 'grid-cluster', 'grid-credits', 'grid-dependencies', 'grid-dht',
  'grid-dht-clients', 'grid-discovery', 'grid-every-state', 'grid-extend', 'grid-fetch', 'grid-folders', 'grid-impostor',
  'grid-inputs', 'grid-internet', 'grid-join', 'grid-killed', 'grid-large-files', 'grid-node-loss', 'grid-outage',
  'grid-partition', 'grid-peers', 'grid-planning', 'grid-queue', 'grid-refusal', 'grid-requeue', 'grid-resume',
  'grid-retention', 'grid-sharing', 'grid-suspend', 'grid-udp-blocked']
# Lab tests of batch jobs, which .ci/run --full repeats on the other Debian release.
both_releases = ['grid-address-change', 'grid-steps', 'grid-detached', 'grid-job-scripts']
# Tests that skip some cases if the hosts cannot share a folder.
fuse = ['grid-steps', 'grid-checkpoint-copies', 'grid-detached', 'grid-job-scripts']
# Lab tests that .ci/run repeats under the sanitizers.
sanitized = ['grid-chat', 'grid-crash', 'grid-detached', 'grid-faulty-host', 'grid-files', 'grid-hostile', 'grid-http', 'grid-inputs',
  'grid-internet', 'grid-killed', 'grid-outputs', 'grid-run', 'grid-dht']

system_programs = {}
foreach name, deps : system_tests
  program = executable('test-' + name, 'test-' + name + '.c',
    dependencies: [grid_fixture_dep, deps])
  system_programs += {name: program}
  test(name, program, args: name == 'grid-usage' ? ['-s', timed_case] : [],
    suite: ['lab', name in as_root_too ? 'root' : [], name == 'grid-files' ? 'namespaces' : [],
      name in timed ? 'timed' : [], name in long ? 'long' : [], name in sanitized ? 'sanitized' : [],
      name in both_releases ? 'releases' : [], name in fuse ? 'fuse' : []],
    protocol: 'tap', env: test_env, timeout: name in ['grid-accounts', 'grid-address-change', 'grid-administrators', 'grid-steps', 'grid-usage', 'grid-internet', 'grid-large-files', 'grid-resume', 'grid-retention'] ? 360 : 120,
    depends: system_depends, priority: name in longest ? 2 : 1)
endforeach

test('grid-usage-timed', system_programs['grid-usage'], args: ['-p', timed_case],
  suite: ['lab', 'timed'], protocol: 'tap', env: test_env, timeout: 120, depends: system_depends)

# The part of grid-retention that a plain ./dev test runs.
test('grid-retention-crash', system_programs['grid-retention'],
  args: ['-p', '/retention/results-survive-a-crash'],
  suite: ['lab', 'sanitized'], protocol: 'tap', env: test_env, timeout: 120, depends: system_depends)

# One case of each of these long tests, for a plain ./dev test.
foreach name, case : {'join': '/system/join/works-once', 'credits': '/system/credits/payments-match-earnings',
    'queue': '/queue/backfill', 'node-loss': '/node-loss/retry-on-spare-host'}
  test('grid-' + name + '-basic', system_programs['grid-' + name], args: ['-p', case],
    suite: 'lab', protocol: 'tap', env: test_env, timeout: 120, depends: system_depends, priority: 1)
endforeach

# The DHT under faults. Each group of cases is one test, so that the groups can run in parallel.
dht_faults_test = find_program('test-dht-faults.py')
dht_fault_groups = {
  'small': [['lab'], ['one_node', 'under_replicated', 'clocks_of_two']],
  'shutdown': [['lab', 'long'], ['shutdown_in_turn', 'shutdown_at_once', 'leave', 'two_nodes', 'clocks']],
  'outage': [['lab', 'long'], ['off_and_back', 'power_failure', 'full_disk', 'damaged_file']],
  'network': [['lab', 'long'], ['partition', 'firewall_drop_inbound_3', 'firewall_reject_both_1', 'removal']],
  'slow-link': [['slow'], ['slow_link']],
  'slow': [['slow'], ['links_break', 'seven_at_once', 'quota', 'firewall_drop_inbound_1', 'firewall_drop_both_1',
    'firewall_drop_both_3', 'firewall_reject_inbound_1', 'firewall_reject_inbound_3', 'firewall_reject_both_3']],
}
foreach name, group : dht_fault_groups
  test('grid-dht-' + name, dht_faults_test, args: [meson.project_build_root(), group[1]], suite: group[0],
    protocol: 'tap', env: test_env, timeout: 600, depends: [grid_programs, grid_clock], priority: 1)
endforeach

# Hosts that inflate their terms, and submitters that avoid paying.
grid_lease_cheat = executable('grid-lease-cheat', '../../daemon/infinityd.c', 'fixture/grid-lease-cheat.c',
  link_args: ['-Wl,--wrap=inf_lease_sign,--wrap=inf_voucher_sign,--wrap=inf_quotas_charge',
    '-Wl,--wrap=inf_rpc_call_async,--wrap=inf_rpc_call_with_timeout_async,--wrap=inf_links_open_channel_async'],
  dependencies: daemon_dep)
test('grid-lease-cheats',
  executable('test-grid-lease-cheats', 'test-grid-lease-cheats.c', dependencies: grid_fixture_dep),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 240, depends: [grid_programs, grid_lease_cheat])

subdir('direct')
subdir('gate')
subdir('lying')

test('grid-old-results',
  executable('test-grid-old-results', 'test-grid-old-results.c', dependencies: grid_fixture_dep),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 240, depends: [grid_programs, grid_clock])

test('grid-disk-limit',
  executable('test-grid-disk-limit', 'test-grid-disk-limit.c', dependencies: grid_fixture_dep),
  suite: ['lab', 'root', 'timed'], protocol: 'tap', env: test_env, timeout: 240, depends: [grid_programs, disk_hog])

# A grid that mixes two Debian releases.
test('grid-mixed-releases',
  executable('test-grid-mixed-releases', 'test-grid-mixed-releases.c', dependencies: grid_fixture_dep),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 240, depends: system_depends)

# Each family of MPI features on two hosts, with this machine's Open MPI and with Debian 13's.
mpi_features = executable('mpi-features', 'mpi-features.c', dependencies: [mpi_dep, threads_dep])
mpi_features_test = executable('test-grid-mpi-features', 'test-grid-mpi-features.c', dependencies: grid_fixture_dep)
foreach name, args : {'grid-mpi-features': [], 'grid-mpi-features-trixie': ['trixie']}
  test(name, mpi_features_test, args: args, suite: ['lab', 'fuse', args == [] ? 'root' : 'long'],
    protocol: 'tap', env: test_env, timeout: 300, depends: [grid_programs, mpi_features], priority: 1)
  test(name + '-direct', mpi_features_test, args: [args, 'direct'], suite: ['lab', 'long', args == [] ? 'root' : 'fuse'],
    protocol: 'tap', env: test_env, timeout: 300, depends: [grid_programs, mpi_features], priority: 1)
endforeach

test('grid-checkpoint-lammps', system_programs['grid-checkpoint-copies'], args: ['-m', 'slow'], suite: 'slow',
  protocol: 'tap', env: test_env, timeout: 600, depends: system_depends)

# The command-line tests again, with Open MPI 5.
test('grid-usage-trixie', system_programs['grid-usage'], args: ['-m', 'slow'], suite: 'slow',
  protocol: 'tap', env: test_env, timeout: 240, depends: system_depends)

# Software that travels to bare hosts. The second test needs large packages.
software_test = find_program('test-software.py')
test('grid-software', software_test,
  args: [meson.project_build_root(), 'hosts_are_bare', 'libraries', 'shell_script', 'venv', 'retries',
    'home_prefix',
    'conda_activate', 'modules',
    'module_tools', 'sent_caches', 'no_internet',
    'named_package', 'wrong_architecture', 'paths', 'https', 'cache', 'late_mount'],
  suite: ['lab', 'root'], protocol: 'tap', env: test_env, timeout: 240, depends: grid_programs, priority: 2)
test('grid-software-large', software_test,
  args: [meson.project_build_root(), 'lammps', 'fortran_with_lapack', 'python_with_numpy', 'python_user_site',
    'toolchain', 'graphviz', 'locale', 'tex',
    'real_conda_activate',
    'r_user_library', 'r_computed_source', 'r_with_rmpi', 'conda', 'images'],
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 1800, depends: grid_programs, priority: 2)

missed_test = find_program('test-missed-files.py')
test('grid-missed-files', missed_test,
  args: [meson.project_build_root(), 'quiet_miss', 'every_host_and_task', 'tasks_that_did_without',
    'own_files_are_not_named', 'dishonest_list', 'replaced_project', 'damaged_table', 'flood', 'optional_command',
    'only_failed_tasks_run_again', 'repeated_rows_need_a_yes', 'healthy_shell'],
  suite: ['lab', 'sanitized'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-missed-software', missed_test,
  args: [meson.project_build_root(), 'errors_in_a_file', 'array_errors_in_a_file', 'header_and_library',
    'healthy_gcc', 'healthy_mpi', 'system_calls', 'scratch_is_recorded', 'host_names'],
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 600, depends: grid_programs, priority: 1)
test('grid-missed-tools', missed_test,
  args: [meson.project_build_root(), 'late_failure', 'healthy_python', 'healthy_r', 'healthy_java',
    'healthy_lammps', 'healthy_snakemake', 'probed_command', 'computed_r', 'pip_without_internet',
    'julia_checks_a_file'],
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 1800, depends: grid_programs)

test('grid-workflow-tools', find_program('test-workflow-tools.py'), args: meson.project_build_root(),
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 1800, depends: grid_programs, priority: 2)
test('grid-snakemake-here', find_program('slurm/test-snakemake.py'), args: meson.project_build_root(),
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 900, depends: grid_programs, priority: 2)
test('grid-project-tools', find_program('test-project-tools.py'), args: meson.project_build_root(),
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 900, depends: grid_programs, priority: 2)

test('grid-software-environments', find_program('test-environments.py'), args: meson.project_build_root(),
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 1800, depends: grid_programs, priority: 2)

apptainer_test = find_program('test-apptainer.py')
test('grid-apptainer', apptainer_test,
  args: [meson.project_build_root(), 'sif_file', 'damaged_files', 'scripts', 'script_arguments',
    'binds', 'user_packages', 'without_unsquashfs', 'surroundings', 'refusals', 'waiting_job', 'outside_image',
    'unsent_scripts', 'continued_substitution'],
  suite: 'long', protocol: 'tap', env: test_env, timeout: 900, depends: grid_programs)

test('grid-apptainer-real', apptainer_test, args: [meson.project_build_root(), 'real_apptainer', 'mpi'],
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 1800, depends: grid_programs)

test('grid-software-models', software_test, args: [meson.project_build_root(), 'cached_model', 'pymc'],
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 1800, depends: grid_programs)

test('grid-software-interpreters', software_test,
  args: [meson.project_build_root(), 'r_with_rcpp', 'r_with_renv', 'julia', 'juliaup', 'jupyter_kernel'],
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 1800, depends: grid_programs)

test('grid-software-trust', find_program('test-software-trust.py'), args: meson.project_build_root(),
  suite: ['lab', 'sanitized', 'releases'], protocol: 'tap', env: test_env, timeout: 300, depends: grid_programs, priority: 2)

# Job arrays. Each group of cases shares one lab.
foreach group : ['basics', 'tasks', 'sharing', 'night', 'suspended', 'hosts']
  test('grid-array-' + group, find_program('test-arrays.py'), args: [meson.project_build_root(), group],
    suite: ['lab', group == 'basics' ? ['sanitized', 'releases'] : 'long'],
    protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
endforeach
foreach group : ['parameters', 'watching']
  test('grid-array-' + group, find_program('test-sweeps.py'), args: [meson.project_build_root(), group],
    suite: 'lab', protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
endforeach
test('grid-table', find_program('test-table.py'), args: meson.project_build_root(),
  suite: ['lab', 'sanitized'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs)
test('grid-limits', find_program('test-limits.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs)
test('grid-owner-returns', find_program('test-owner.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 600, depends: grid_programs)
foreach group, suite : {'hosts': ['lab', 'long'], 'outputs': 'slow'}
  test('grid-bad-' + group, find_program('test-bad-hosts.py'), args: [meson.project_build_root(), group],
    suite: suite, protocol: 'tap', env: test_env, timeout: group == 'hosts' ? 900 : 1800,
    depends: [grid_programs, grid_clock])
endforeach
foreach group, suite : {'basics': 'sanitized', 'software': 'long', 'faults': ['long', 'fuse']}
  test('grid-workflow-' + group, find_program('test-workflows.py'), args: [meson.project_build_root(), group],
    suite: ['lab', suite], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
endforeach
test('grid-shared-outputs', find_program('test-shared-outputs.py'), args: meson.project_build_root(),
  suite: ['lab', 'sanitized'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-retry', find_program('test-retry.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-returned-outputs', find_program('test-returned-outputs.py'), args: meson.project_build_root(),
  suite: ['lab', 'sanitized'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-single-process', find_program('test-single-process.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-job-access', find_program('test-job-access.py'), args: meson.project_build_root(),
  suite: ['lab', 'sanitized'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-mounted-inputs', find_program('test-mounted-inputs.py'), args: meson.project_build_root(),
  suite: ['lab', 'root', 'sanitized'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
foreach group, suite : {'basics': ['lab', 'long', 'root', 'sanitized'], 'numba': 'slow'}
  test('grid-kept-caches-' + group, find_program('test-kept-caches.py'), args: [meson.project_build_root(), group],
    suite: suite, protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
endforeach
test('grid-dependent-jobs', find_program('test-dependent-jobs.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-job-patterns', find_program('test-job-patterns.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-projects', find_program('test-projects.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-places', find_program('test-places.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-script-paths', find_program('test-script-paths.py'), args: meson.project_build_root(),
  suite: ['lab', 'long', 'sanitized'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs)
test('grid-question', find_program('test-question.py'), args: meson.project_build_root(),
  suite: ['lab', 'long', 'sanitized'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-offered-outputs', find_program('test-offered-outputs.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-tool-files', find_program('test-tool-files.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
if find_program('rpmbuild', required: false).found()
  foreach group, suite : {'basic': 'long', 'programs': 'slow'}
    test('grid-without-dpkg-' + group, find_program('test-without-dpkg.py'), args: [meson.project_build_root(), group],
      suite: ['lab', suite], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
  endforeach
endif
test('grid-planted-files', find_program('test-planted-files.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-returned-links', find_program('test-returned-links.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-secrets', find_program('test-secrets.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
foreach group, suite : {'ways': 'sanitized', 'attacks': 'long', 'names': 'long'}
  test('grid-markers-' + group, find_program('test-markers.py'), args: [meson.project_build_root(), group],
    suite: ['lab', suite], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
endforeach
test('grid-input-cost', find_program('test-input-cost.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-small-files', find_program('test-small-files.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-workflow-steps', find_program('test-workflow-steps.py'), args: meson.project_build_root(),
  suite: ['lab', 'long', 'fuse'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-slurm-options', find_program('test-slurm-options.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
foreach place : ['job', 'array', 'step', 'workflow']
  test('grid-slurm-table-' + place, find_program('slurm/test-slurm-table.py'), args: [meson.project_build_root(), place],
    suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
endforeach
foreach group, suites : {'quick': ['lab'], 'more': ['lab', 'long']}
  test('grid-slurm-command-' + group, find_program('slurm/test-slurm-command.py'), args: [meson.project_build_root(), group],
    suite: suites, protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
endforeach
test('grid-cpu-use', find_program('test-cpu-use.py'), args: meson.project_build_root(),
  suite: ['lab', 'long', 'fuse'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-terminal', find_program('test-terminal.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
standby_test = find_program('test-standby.py')
test('grid-standby', standby_test, args: [meson.project_build_root(), 'quick'],
  suite: ['lab'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs)
foreach group : ['night', 'kinds', 'return', 'visits', 'faults']
  test('grid-standby-' + group, standby_test, args: [meson.project_build_root(), group],
    suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 600, depends: grid_programs, priority: 1)
endforeach
test('grid-array-own-slots', find_program('test-own-slots.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-array-faults', find_program('test-array-faults.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 2)
test('grid-array-software', software_test, args: [meson.project_build_root(), 'array_retries', 'array_sweep'],
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)

test('grid-untrusted-merges', find_program('test-untrusted-host.py'), args: [meson.project_build_root(), 'merges'],
  suite: ['lab', 'slow'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
test('grid-untrusted-host', find_program('test-untrusted-host.py'),
  args: [meson.project_build_root(), 'outputs', 'bills'],
  suite: ['lab', 'long', 'sanitized'], protocol: 'tap', env: test_env, timeout: 400,
  depends: [grid_programs, grid_faulty_host], priority: 1)
foreach group : ['basics', 'lost-host']
  test('grid-script-' + group, find_program('test-script-outcomes.py'), args: [meson.project_build_root(), group],
    suite: ['lab', group == 'basics' ? ['sanitized', 'releases'] : 'long'],
    protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)
endforeach

test('grid-examples', find_program('test-examples.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)

test('grid-variables', find_program('test-variables.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)

test('grid-host-choice', find_program('test-host-choice.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs, priority: 1)

test('grid-unequal-hosts', find_program('test-unequal-hosts.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: [grid_programs, grid_machine], priority: 1)

# Nodes behind routers.
foreach lab : ['kinds', 'near', 'owner', 'changes', 'forward', 'campus', 'ipv6', 'two-relays']
  test('grid-homes-' + lab, find_program('test-homes.py'), args: [meson.project_build_root(), lab],
    suite: ['lab', 'long', lab == 'near' ? 'timed' : []],
    protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs)
endforeach

test('grid-software-transfer', find_program('test-software-transfer.py'), args: meson.project_build_root(),
  suite: ['lab', 'root', 'long'], protocol: 'tap', env: test_env, timeout: 240, depends: grid_programs, priority: 1)

test('grid-software-upgrade', find_program('test-software-upgrade.py'), args: meson.project_build_root(),
  suite: 'long', protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs)

# LAMMPS, HPCC, MrBayes and other real programs, if they are installed.
test('grid-programs', find_program('test-programs.py'), args: meson.project_build_root(), suite: 'slow',
  protocol: 'tap', env: test_env, timeout: 1800, depends: grid_programs)

# Files between members and HTTP guests, and searching and listing them.
test('grid-guest-files', find_program('test-guest-files.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 240,
  depends: [grid_programs, grid_corrupt])

# A busy chat room, two rooms with one name, and direct messages that cannot be delivered.
test('grid-chat-rooms', find_program('test-chat-rooms.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 240, depends: grid_programs)

# The shared folder: the core cases by default, and all cases in the slow suite.
shared_folder_test = find_program('folder/test-shared-folder.py')
mpi_io = executable('mpi-io', 'folder/mpi-io.c', dependencies: mpi_dep)
test('grid-shared-folder', shared_folder_test,
  args: [meson.project_build_root(), 'cases_between_two_mounts', 'hostile_client'],
  suite: ['lab', 'fuse'], protocol: 'tap', env: test_env, timeout: 240, depends: grid_programs, priority: 1)
test('grid-shared-mappings', shared_folder_test,
  args: [meson.project_build_root(), 'one_host_at_a_time_maps_a_file'],
  suite: ['lab', 'fuse', 'long'], protocol: 'tap', env: test_env, timeout: 240, depends: grid_programs)
test('grid-shared-folder-slow', shared_folder_test, args: meson.project_build_root(),
  suite: ['slow', 'timed'], protocol: 'tap', env: test_env, timeout: 900, depends: [grid_programs, mpi_io])

# Waits for a host's first one-minute sample.
test('grid-credits-minute', system_programs['grid-credits'], args: ['-m', 'slow'], suite: 'slow',
  protocol: 'tap', env: test_env, timeout: 240, depends: system_depends)

# Suspends a node for a full minute.
test('grid-suspend-minute', system_programs['grid-suspend'], args: ['-m', 'slow'], suite: ['slow', 'timed'],
  protocol: 'tap', env: test_env, timeout: 150, depends: system_depends)

# Transfers that take three minutes each way.
test('grid-large-files-slow', system_programs['grid-large-files'], args: ['-m', 'slow'], suite: 'slow',
  protocol: 'tap', env: test_env, timeout: 900, depends: system_depends, priority: 2)

# The slow cases of these tests, such as forty queued jobs, every fault in every job state, a 30 s
# outage and a chat room at 1 Mbit/s.
foreach name : ['chat', 'chat-faults', 'detached', 'queue', 'every-state', 'outage', 'owner']
  test('grid-' + name + '-slow', system_programs['grid-' + name], args: ['-m', 'slow'], suite: 'slow',
    protocol: 'tap', env: test_env, timeout: 600, depends: system_depends,
    is_parallel: name != 'queue', priority: name == 'queue' ? -1 : 1)
endforeach

foreach group : ['cgroups', 'signals']
  test('grid-suspension-' + group, find_program('test-suspension.py'), args: [meson.project_build_root(), group],
    suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 600, depends: grid_programs, priority: 1)
endforeach
test('grid-advice', find_program('test-advice.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 300, depends: grid_programs)
test('grid-large', find_program('test-large-grid.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 600, depends: grid_programs, priority: 1)
test('grid-gpu-owner', find_program('test-gpu-owner.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 600, depends: [grid_programs, stand_in_cuda])
test('grid-gpu-jobs', find_program('test-gpu-jobs.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 900,
  depends: [grid_programs, grid_lease_cheat, stand_in_cuda, list_cards])
test('grid-sleep', find_program('test-sleep.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 600, depends: grid_programs, priority: 1)
test('grid-week', find_program('test-week.py'), args: meson.project_build_root(), suite: 'slow',
  protocol: 'tap', env: test_env, timeout: 900, depends: [grid_programs, grid_clock])
test('grid-standby-notify', find_program('test-standby-notify.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: grid_programs)
test('grid-standby-week', find_program('test-standby-week.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 900, depends: grid_programs)

test('grid-random-faults',
  executable('test-grid-random-faults', 'test-grid-random-faults.c', dependencies: grid_fixture_dep),
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 900, depends: system_depends)

test('grid-internet-slow', system_programs['grid-internet'], args: ['-m', 'slow', '-p', '/internet/ten-gibibytes'],
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 900, depends: system_depends)

# The host app on a real grid.
if has_apps and host_lab_test
  test('grid-host-app', python_gi, args: [host_lab_command, grid_payload],
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 240,
    depends: [system_depends, infinity_host, app_schemas])
  # Moving an identity to another machine with the host app.
  test('grid-host-move', python_gi, args: host_move_command,
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 240,
    depends: [grid_programs, infinity_host, app_schemas])
  # The client app on a real grid.
  test('grid-client-app', python_gi, args: client_lab_command,
    suite: ['lab', 'gui'], protocol: 'tap', env: session_env, timeout: 240, priority: 1,
    depends: [system_depends, infinity_client, infinity_host, app_schemas])
  test('laptop', python_gi, args: [files('test-laptop.py'), infinity_exe],
    suite: ['lab', 'long'], protocol: 'tap', env: session_env, timeout: 240, depends: system_depends)
  # Both apps together, as in `./dev demo --apps`.
  test('demo-apps', python_gi, args: [demo_apps_test, meson.project_build_root()],
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 1200,
    depends: [system_depends, infinity_client, infinity_host, app_schemas],
    priority: 2)
  test('figures', python_gi, args: [figures_test, meson.project_build_root()],
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 300,
    depends: [system_depends, infinity_client, infinity_host, app_schemas])
  test('outcomes', python_gi, args: [outcomes_test, meson.project_build_root()],
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 900,
    depends: [system_depends, infinity_client, infinity_host, app_schemas], priority: 2)
  test('gpu-apps', python_gi, args: [gpu_apps_test, meson.project_build_root()],
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 300,
    depends: [system_depends, infinity_client, infinity_host, app_schemas, stand_in_cuda])
  # Sharing and sending files between the two apps.
  test('grid-files-apps', python_gi, args: files_apps_command,
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 240,
    depends: [system_depends, infinity_client, infinity_host, app_schemas])
  # Chat between the two apps.
  test('grid-chat-apps', python_gi, args: chat_apps_command,
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 240,
    depends: [system_depends, infinity_client, infinity_host, app_schemas])
endif
