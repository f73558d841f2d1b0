direct_programs = [executable('socket-ranks', 'socket-ranks.c', dependencies: threads_dep,
  c_args: static_c_args, link_args: static_link_args, pie: true)]
foreach name, is_racy : {'sandbox-unchecked': '0', 'sandbox-racy': '1'}
  direct_programs += executable(name, 'weak-guard.c', '../../../grid/runtime/sandbox/helper/infinity-sandbox.c',
    c_args: '-DIS_RACY=' + is_racy, dependencies: grid_sandbox_helper_dep,
    link_args: '-Wl,--wrap=inf_trapped_call_finish,--wrap=inf_trapped_call_enter_root,--wrap=inf_seccomp_write,--wrap=syscall')
endforeach

foreach group, suites : {'attacks': 'root', 'programs': 'sanitized', 'mpi': 'releases', 'faults': []}
  test('grid-direct-' + group, find_program('test-direct-sockets.py'), args: [meson.project_build_root(), group],
    suite: ['lab', 'long', suites], protocol: 'tap', env: test_env, timeout: 400,
    depends: [grid_programs, direct_programs], priority: 1)
endforeach

if has_cipher
  # The test compiles it with each MPI. This target is for the compiler's warnings and the linter.
  executable('sealed-ranks', 'sealed-ranks.c', dependencies: [mpi_dep, threads_dep])
  foreach group, suites : {'programs': ['lab', 'long', 'releases'], 'faults': ['lab', 'long'], 'downloads': 'slow'}
    test('grid-encryption-' + group, find_program('test-encryption.py'), args: [meson.project_build_root(), group],
      suite: suites, protocol: 'tap', env: test_env, timeout: 900, depends: grid_programs, priority: 1)
  endforeach
endif
