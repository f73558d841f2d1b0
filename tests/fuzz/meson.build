# A deterministic grid, for targets whose inputs are signed.
fuzz_grid_dep = declare_dependency(
  link_with: static_library('fuzz-grid', 'fuzz-grid.c', dependencies: identity_dep),
  dependencies: gossip_dep)

make_seeds = executable('make-seeds', 'make-seeds.c',
  dependencies: [fuzz_grid_dep, registry_dep, dht_dep, grid_chat_dep, grid_standby_dep],
  build_by_default: false)
# It checks that its records are still valid, and recording a release needs it.
test('make-seeds', find_program('sh'), suite: 'long', env: test_env,
  args: ['-ec', 'dir=$(mktemp -d); trap \'rm -r "$dir"\' EXIT; "$0" "$dir"', make_seeds])

# There is one target for each decoder of untrusted data: fuzz-NAME.c, with its inputs in
# corpus/NAME. Add new targets here.
fuzz_targets = {
  'certificate': fuzz_grid_dep,
  'chat': [fuzz_grid_dep, grid_chat_dep],
  'coordinate': gossip_dep,
  'datagram': fuzz_grid_dep,
  'dht': [fuzz_grid_dep, dht_dep],
  'enrollment': fuzz_grid_dep,
  'executable': grid_job_dep,
  'fetch-line': tasks_fetch_dep,
  'fetch-list': tasks_fetch_dep,
  'file-find': files_dep,
  'file-list': grid_job_dep,
  'file-request': files_dep,
  'gossip': fuzz_grid_dep,
  'gossip-state': gossip_dep,
  'hello': fuzz_grid_dep,
  'http-framing': grid_internet_dep,
  'http-request': daemon_dep,
  'identity-file': fuzz_grid_dep,
  'invite': fuzz_grid_dep,
  'job-file': spec_dep,
  'job-messages': grid_lease_dep,
  'job-record': grid_job_dep,
  'lease': grid_lease_dep,
  'link-error': link_dep,
  'link-mux': link_dep,
  'link-open': link_dep,
  'liveness': fuzz_grid_dep,
  'log-sanitizer': common_dep,
  'manifest': results_dep,
  'chunk-message': files_dep,
  'folder-client': grid_folder_dep,
  'folder-index': files_dep,
  'folder-server': [grid_folder_dep, common_dep],
  'pack': files_dep,
  'missing': grid_job_dep,
  'outside-address': grid_internet_dep,
  'pair-record': grid_credits_dep,
  'parameters': spec_dep,
  'progress-line': [grid_job_dep, grid_mpi_dep],
  'proxy-request': grid_internet_dep,
  'peer-record': fuzz_grid_dep,
  'record': common_dep,
  'record-text': common_dep,
  'record-json': common_dep,
  'registry': registry_dep,
  'robots': tasks_fetch_dep,
  'sandbox-message': grid_sandbox_dep,
  'seal-reader': seal_records_dep,
  'shell-script': grid_detect_dep,
  'slurm-options': common_dep,
  'software-manifest': grid_detect_dep,
  'standby': grid_lease_dep,
  'standby-records': grid_standby_dep,
  'task-csv': grid_submit_dep,
  'task-form': grid_job_dep,
  'tcp-syn': grid_sandbox_dep,
  'voucher': grid_lease_dep,
}

if has_apps
  fuzz_targets += { 'preview': widgets_dep }
endif

foreach name, dep : fuzz_targets
  test('fuzz-' + name,
    executable('replay-' + name, 'fuzz-' + name + '.c', 'replay.c', dependencies: [glib_dep, dep]),
    args: meson.current_source_dir() / 'corpus' / name,
    suite: 'fuzz', env: test_env, timeout: 120, priority: name in ['folder-server', 'gossip'] ? 1 : 0)

  if get_option('fuzzers')
    executable('fuzz-' + name, 'fuzz-' + name + '.c', dependencies: [glib_dep, dep],
      c_args: '-fsanitize=fuzzer', link_args: '-fsanitize=fuzzer')
  endif
endforeach
