# Probes and reference programs that the bench-*.py scripts run.
reference_sum_product = executable('reference-sum-product', 'reference-sum-product.c', dependencies: gmp_dep)
executable('trivial-mpi', 'trivial-mpi.c', dependencies: mpi_dep)
executable(
  'job-network-probe',
  'job-network-probe.c',
  'stream-measure.c',
  include_directories: root_inc,
  dependencies: mpi_dep)
executable('tls-tunnel', 'tls-tunnel.c', 'stream-measure.c', include_directories: root_inc, dependencies: ssl_dep)
executable('busy-ranks', 'busy-ranks.c', dependencies: mpi_dep)
executable('stream-probe', 'stream-probe.c', 'stream-measure.c', include_directories: root_inc)
executable('gossip-flood', 'gossip-flood.c', dependencies: gossip_dep)
executable('gossip-node', 'gossip-node.c', dependencies: gossip_dep)
executable('link-tunnel', 'link-tunnel.c', dependencies: link_dep)
executable('rpc-probe', 'rpc-probe.c', dependencies: rpc_dep)
executable('files-probe', 'files-probe.c', dependencies: files_dep)
executable('office-week', 'office-week.c', dependencies: grid_job_dep)
shared_module('stall-probe', 'stall-probe.c', name_prefix: '', dependencies: glib_dep)
shared_module('timer-probe', 'timer-probe.c', name_prefix: '', dependencies: glib_dep)

test('bench-cpu-time', find_program('python3'),
  args: ['-B', files('test-cpu-time.py'), meson.current_source_dir()], suite: 'unit')
test('bench-growth-coverage', find_program('python3'), args: ['-B', files('growth_coverage.py')], suite: 'unit')
