foreach name : ['inf-launch', 'inf-mpiexec-output', 'inf-open-mpi', 'inf-thread-count']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_mpi_dep),
    suite: 'unit', protocol: 'tap', env: sandbox_test_env)
endforeach

test('infinity-tee', find_program('test-tee.sh'), args: infinity_tee.full_path(), suite: 'unit',
  depends: infinity_tee)
