# Whole grids: every machine of a lab runs the programs of the build tree.
grid_fixture = static_library('grid-fixture',
  'fixture/grid-checks.c',
  'fixture/grid-fixture.c',
  'fixture/grid-jobs.c',
  'fixture/grid-logs.c',
  'fixture/grid-members.c',
  'fixture/grid-reference.c',
  'fixture/grid-table.c',
  'fixture/grid-talker.c',
  'fixture/grid-views.c',
  c_pch: gio_pch,
  dependencies: [lab_fixture_dep, json_dep])
grid_fixture_dep = declare_dependency(link_with: grid_fixture,
  dependencies: [lab_fixture_dep, json_dep])

# what runs in the machines
grid_programs = [lab_programs, infinity_exe, infinityd, infinity_sandbox, infinity_agent, infinity_tee, infinity_folder,
  infinity_chat_rank, task_programs, task_forms]

system_mpi = executable('system-mpi', 'system-mpi.c', dependencies: mpi_dep)
grid_app = executable('grid-app', 'fixture/grid-app.c', dependencies: dbus_dep)
grid_clock = shared_module('grid-clock', 'fixture/grid-clock.c', name_prefix: '')
grid_garble = shared_module('grid-garble', 'fixture/grid-garble.c', name_prefix: '')
grid_faulty_host = executable('grid-faulty-host', '../../daemon/infinityd.c', 'fixture/grid-faulty-host.c',
  link_args: '-Wl,--wrap=inf_lease_prepared_encode,--wrap=inf_lease_checked_encode,--wrap=inf_lease_outputs_encode',
  dependencies: daemon_dep)
grid_guest = executable('grid-guest', 'fixture/grid-guest.c', dependencies: grid_chat_dep)
grid_halt = shared_module('grid-halt', 'fixture/grid-halt.c', name_prefix: '', dependencies: glib_dep)
grid_liar = executable('grid-liar', 'fixture/grid-liar.c', dependencies: gossip_dep)
# It stands for a user's program, and forks thousands of times, which is too slow with a sanitizer.
grid_payload = executable('grid-payload', 'fixture/grid-payload.c',
  c_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all')
grid_replayer = executable('grid-replayer', 'fixture/grid-replayer.c')
grid_stranger = executable('grid-stranger', 'fixture/grid-stranger.c', dependencies: ssh_dep)
# a node whose table does not wait for minutes before members come and go
grid_hasty_node = executable('infinityd', '../../daemon/infinityd.c', '../../discovery/table/inf-dht-planner.c',
  c_args: ['-DJOINS_AFTER_US=0', '-DLEAVES_AFTER_US=1000000'], dependencies: daemon_dep)

system_tests = {
  'inf-cancel': [],
  'inf-chat': [],
  'inf-chat-faults': [],
  'inf-cluster': [],
  'inf-containment': [],
  'inf-contract': [],
  'inf-crash': [],
  'inf-credits': [],
  'inf-crowded': [],
  'inf-discovery': [],
  'inf-every-state': [],
  'inf-faulty-host': [],
  'inf-files': [],
  'inf-folders': [],
  'inf-habits': [],
  'inf-hostile': [],
  'inf-http': [],
  'inf-internet': [declare_dependency(
    compile_args: '-DWEB_SERVER="' + meson.current_source_dir() / 'web-server.py' + '"')],
  'inf-impostor': [],
  'inf-inputs': [],
  'inf-join': [identity_dep],
  'inf-killed': [],
  'inf-large-files': [],
  'inf-loss': [],
  'inf-outage': [],
  'inf-outcome': [],
  'inf-outputs': [],
  'inf-owner': [],
  'inf-partition': [],
  'inf-peers': [],
  'inf-refusal': [],
  'inf-run': [],
  'inf-search': [],
  'inf-sharing': [],
  'inf-sockets': [],
  'inf-state': [],
  'inf-suspend': [],
  'inf-table': [grid_ledger_dep],
  'inf-table-faults': [],
  'inf-udp-blocked': [],
}
system_depends = [grid_programs, grid_app, grid_clock, grid_guest, grid_liar, grid_payload, grid_replayer,
  grid_faulty_host, grid_garble, grid_halt, grid_hasty_node, grid_stranger, reference_sum_product, system_mpi]

# where machines whose infinityd is root's differ: who a job is, who keeps its limits, whose its files are
as_root_too = ['inf-cancel', 'inf-containment', 'inf-contract', 'inf-run']
# promise times, so that ./dev test lets nothing that computes run beside them
timed = ['inf-cancel', 'inf-discovery', 'inf-http', 'inf-partition', 'inf-suspend', 'inf-udp-blocked']
# left out of a plain ./dev test
long = ['inf-chat-faults', 'inf-crowded', 'inf-discovery', 'inf-every-state', 'inf-impostor', 'inf-join',
  'inf-large-files', 'inf-loss', 'inf-outage', 'inf-partition', 'inf-peers', 'inf-sharing', 'inf-suspend',
  'inf-table-faults', 'inf-udp-blocked']
# the lab tests that .ci/run repeats under the sanitizers
sanitized = ['inf-chat', 'inf-crash', 'inf-faulty-host', 'inf-files', 'inf-hostile', 'inf-http', 'inf-inputs',
  'inf-internet', 'inf-killed', 'inf-outputs', 'inf-run', 'inf-table']

system_programs = {}
foreach name, deps : system_tests
  program = executable('test-' + name, 'test-' + name + '.c',
    dependencies: [grid_fixture_dep, deps])
  system_programs += {name: program}
  test_name = name.replace('inf-', 'grid-')
  test(test_name, program,
    suite: ['lab', name in as_root_too ? 'root' : [], name == 'inf-files' ? 'namespaces' : [],
      name in timed ? 'timed' : [], name in long ? 'long' : [], name in sanitized ? 'sanitized' : []],
    protocol: 'tap', env: test_env, timeout: name in ['inf-habits', 'inf-internet', 'inf-large-files', 'inf-table-faults'] ? 240 : 120,
    depends: system_depends, priority: 1)
endforeach

# a grid of two releases of Debian
test('grid-debians',
  executable('test-inf-debians', 'test-inf-debians.c', dependencies: grid_fixture_dep),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 240, depends: system_depends)

# each family of MPI features on two hosts, with this machine's Open MPI and with Debian 13's
mpi_features = executable('mpi-features', 'mpi-features.c', dependencies: [mpi_dep, threads_dep])
mpi_features_test = executable('test-inf-mpi-features', 'test-inf-mpi-features.c', dependencies: grid_fixture_dep)
foreach name, args : {'grid-mpi-features': [], 'grid-mpi-features-trixie': ['trixie']}
  test(name, mpi_features_test, args: args, suite: ['lab', 'fuse', args == [] ? 'root' : []],
    protocol: 'tap', env: test_env, timeout: 300, depends: [grid_programs, mpi_features])
endforeach

# what people type, with Open MPI 5
test('grid-habits-trixie', system_programs['inf-habits'], args: ['-m', 'slow'], suite: 'slow',
  protocol: 'tap', env: test_env, timeout: 240, depends: system_depends)

# LAMMPS, HPCC, MrBayes and others, where they are installed
test('grid-programs', find_program('test-programs.py'), args: meson.project_build_root(), suite: 'slow',
  protocol: 'tap', env: test_env, timeout: 900, depends: grid_programs)

# one /job for all hosts: the heart of it, and all
shared_folder_test = find_program('folder/test-shared-folder.py')
mpi_io = executable('mpi-io', 'folder/mpi-io.c', dependencies: mpi_dep)
test('grid-shared-folder', shared_folder_test,
  args: [meson.project_build_root(), 'cases_between_two_mounts', 'hostile_client'],
  suite: ['lab', 'fuse'], protocol: 'tap', env: test_env, timeout: 240, depends: grid_programs)
test('grid-shared-folder-slow', shared_folder_test, args: meson.project_build_root(),
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 900, depends: [grid_programs, mpi_io])

# a whole minute of standing still
test('grid-suspend-minute', system_programs['inf-suspend'], args: ['-m', 'slow'], suite: ['slow', 'timed'],
  protocol: 'tap', env: test_env, timeout: 150, depends: system_depends)

# files that take three minutes each way
test('grid-large-files-slow', system_programs['inf-large-files'], args: ['-m', 'slow'], suite: 'slow',
  protocol: 'tap', env: test_env, timeout: 900, depends: system_depends)

# forty jobs, the other faults in every state, a cut of half a minute, a host that waits for its client, a guest that reads nothing, a room at 1 Mbit/s
foreach name : ['chat', 'chat-faults', 'crowded', 'every-state', 'outage', 'owner']
  test('grid-' + name + '-slow', system_programs['inf-' + name], args: ['-m', 'slow'], suite: 'slow',
    protocol: 'tap', env: test_env, timeout: 600, depends: system_depends, is_parallel: name != 'crowded')
endforeach

test('grid-random-faults',
  executable('test-inf-random-faults', 'test-inf-random-faults.c', dependencies: grid_fixture_dep),
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 900, depends: system_depends)

test('grid-internet-slow', system_programs['inf-internet'], args: ['-m', 'slow', '-p', '/internet/ten-gibibytes'],
  suite: 'slow', protocol: 'tap', env: test_env, timeout: 900, depends: system_depends)

# a host as its owner sees it
if has_apps and host_lab_test
  test('grid-host-app', python_gi, args: [host_lab_command, grid_payload],
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 240,
    depends: [system_depends, infinity_host, app_schemas])
  # who gets another machine
  test('grid-host-move', python_gi, args: host_move_command,
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 240,
    depends: [grid_programs, infinity_host, app_schemas])
  # and a grid as one who runs jobs on it sees it
  test('grid-client-app', python_gi, args: client_lab_command,
    suite: ['lab', 'gui'], protocol: 'tap', env: session_env, timeout: 240,
    depends: [system_depends, infinity_client, app_schemas])
  test('grid-client-work', python_gi,
    args: [client_work_command, task_programs[0], reference_sum_product, grid_payload],
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 240,
    depends: [system_depends, infinity_client, infinity_host, app_schemas],
    priority: 1) # the longest
  # two people who use them
  test('grid-chat-apps', python_gi, args: chat_apps_command,
    suite: ['lab', 'gui', 'long'], protocol: 'tap', env: session_env, timeout: 240,
    depends: [system_depends, infinity_client, infinity_host, app_schemas])
endif
