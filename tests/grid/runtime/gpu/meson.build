# These two run in sandboxes, with programs that have no sanitizers.
stand_in_cuda = shared_library('cuda', 'stand-in-cuda.c', soversion: '1',
  include_directories: root_inc, c_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all')
list_cards = executable('list-cards', 'list-cards.c',
  include_directories: root_inc, c_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all')

test('inf-gpu-finder',
  executable('test-inf-gpu-finder', 'test-inf-gpu-finder.c', dependencies: grid_gpu_dep),
  suite: 'unit', protocol: 'tap', env: test_env)

test('inf-gpu-pool',
  executable('test-inf-gpu-pool', 'test-inf-gpu-pool.c', dependencies: [grid_gpu_dep, grid_mpi_dep]),
  args: [stand_in_cuda, list_cards], depends: [sandbox_test_programs, infinity_gpu_test],
  suite: ['mpi', 'root', 'namespaces'], protocol: 'tap', env: sandbox_test_env, timeout: 180)

test('gpu-toolkit', find_program('test-toolkit.sh'),
  args: [infinity_gpu_test.full_path(), meson.project_source_root()], depends: infinity_gpu_test,
  suite: 'unit', protocol: 'tap')
