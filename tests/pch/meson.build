# Makes the tests compile quickly: without optimization, and with a shared precompiled header. The
# libraries that they test keep their optimization.
#
# Meson precompiles a header for a single target. An empty program is that target here, and the tests
# find the result in its private directory. Every test uses one of the listed dependencies, so the
# flags are added to those.
test_args = ['-O0', '-U_FORTIFY_SOURCE', '-fPIC']
test_headers = {
  gio_pch: ['common', 'db', 'views', 'spec',
    'identity', 'gossip', 'link', 'rpc', 'membership', 'dht', 'files', 'registry', 'grid_chat',
    'grid_credits', 'grid_folder', 'grid_host', 'grid_internet', 'grid_job', 'grid_lease',
    'grid_mpi', 'grid_net', 'grid_sandbox', 'grid_sandbox_helper', 'grid_software', 'grid_submit', 'results',
    'lab', 'daemon', 'cli'],
  gtk_pch: has_apps ? ['widgets', 'host', 'client'] : [],
}

foreach header, modules : test_headers
  if modules.length() == 0
    continue
  endif
  flags = declare_dependency(compile_args: test_args)
  # Other compilers name their precompiled headers differently.
  if cc.get_id() == 'gcc' and get_option('b_pch')
    name = fs.stem(header)
    program = executable(name, 'empty.c', c_pch: '../..' / header, dependencies: [flags, get_variable(modules[0] + '_dep')
      .partial_dependency(compile_args: true, includes: true)])
    flags = declare_dependency(
      compile_args: [test_args, '--include=tests/pch' / name + '.p' / fs.name(header)],
      sources: custom_target(output: name + '-ready.h', command: ['touch', '@OUTPUT@'], depends: program))
  endif
  foreach module : modules
    set_variable(module + '_dep', declare_dependency(dependencies: [get_variable(module + '_dep'), flags]))
  endforeach
endforeach
