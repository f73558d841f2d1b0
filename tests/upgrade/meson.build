next_release = executable('next-release', '../../daemon/infinityd.c', 'next-release.c',
  link_args: '-Wl,--wrap=inf_db_check,--wrap=inf_db_open,--wrap=inf_state_upgrade', dependencies: daemon_dep)
# Linking the whole daemon pulls in all of a node's protocols.
describe_messages = executable('describe-messages', 'describe-messages.c',
  link_whole: daemon_lib, dependencies: [daemon_dep, fuzz_grid_dep])
set_strings = executable('set-strings', 'set-strings.c', dependencies: common_dep)

recorders = []
foreach name, source : {'node': '../../daemon/infinityd.c', 'seeds': '../fuzz/make-seeds.c'}
  recorders += executable('recording-' + name, source, 'recorder.c',
    link_args: '-Wl,--wrap=inf_message_encode,--wrap=inf_wire_encode', dependencies: [daemon_dep, fuzz_grid_dep],
    build_by_default: false)
endforeach
run_target('record-release', command: [find_program('record.py'), meson.project_build_root(), meson.project_version()],
  depends: [grid_programs, recorders, describe_messages])

upgrade_test = find_program('test-upgrade.py')
test('recorded-messages', upgrade_test, args: [meson.project_build_root(), 'recorded_messages'],
  suite: 'unit', protocol: 'tap', env: test_env, depends: describe_messages)
test('grid-saved-state', upgrade_test, args: [meson.project_build_root(), 'saved_state', 'results_of_attempts',
    'ask_becomes_listed', 'queued_job_stops', 'tasks_per_node', 'old_warnings', 'old_delivery'],
  suite: 'lab', protocol: 'tap', env: test_env, timeout: 240, depends: [grid_programs, grid_clock, set_strings])
test('grid-upgrade', upgrade_test, args: [meson.project_build_root(), 'refusals', 'during_a_job'],
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 400, depends: [grid_programs, next_release])
