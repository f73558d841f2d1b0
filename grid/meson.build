# A module may depend on those listed before it. host/ and submit/ must not depend on each other.
subdir('software')
subdir('cache')
subdir('image')
subdir('detect')
subdir('runtime')
subdir('lease')
subdir('credits')

job_context_lib = static_library('inf-job-context', 'inf-job-context.c',
  dependencies: [grid_credits_dep, grid_detect_dep, grid_gpu_dep, grid_net_dep, gossip_dep, files_dep])

job_context_dep = declare_dependency(
  link_with: job_context_lib,
  dependencies: [grid_credits_dep, grid_detect_dep, grid_gpu_dep, grid_net_dep, gossip_dep, files_dep])

subdir('host')
subdir('submit')
subdir('standby')
subdir('chat')

# Preloaded into jobs, whose C library may be any version.
infinity_mmap = shared_module('infinity-mmap', 'runtime/sandbox/helper/infinity-mmap.c', name_prefix: '',
  c_args: ['-fno-sanitize=all', '-fno-stack-protector'],
  link_args: ['-nostdlib', '-fno-sanitize=all'],
  install: true, install_dir: libexec_dir)

infinity_opens = shared_module('infinity-opens', opens_sources,
  name_prefix: '', include_directories: root_inc, gnu_symbol_visibility: 'hidden',
  # Outline atomics, the default on ARM, would need libgcc.
  # The library replaces syscall(), but must not record its own calls; see inf-lookup-calls.c.
  c_args: ['-fno-sanitize=all', '-fno-stack-protector', '-Dsyscall=inf_own_syscall',
           meson.get_compiler('c').get_supported_arguments('-mno-outline-atomics')],
  link_args: ['-nostdlib', '-fno-sanitize=all', '-Wl,--version-script=' + opens_versions],
  link_depends: opens_versions,
  install: true, install_dir: libexec_dir)

seal_libraries = []
if has_cipher
  seal_libraries += shared_module('infinity-seal', seal_sources,
    name_prefix: '', include_directories: root_inc, gnu_symbol_visibility: 'hidden',
    c_args: ['-fno-sanitize=all', '-fno-stack-protector', '-U_FORTIFY_SOURCE'],
    link_args: ['-nostdlib', '-fno-sanitize=all'],
    install: true, install_dir: libexec_dir)
  seal_libraries += shared_module('infinity-cipher', cipher_sources,
    name_prefix: '', include_directories: root_inc, gnu_symbol_visibility: 'hidden',
    dependencies: static_gcrypt_deps,
    c_args: ['-fno-sanitize=all', '-fno-stack-protector'],
    link_args: ['-nostdlib', '-fno-sanitize=all', '-Wl,--exclude-libs,ALL,--gc-sections'],
    install: true, install_dir: libexec_dir)
endif

# The helper programs are built into one directory, as they are when installed.
configure_file(input: '../packaging/apparmor/allow-namespaces.sh', output: '@PLAINNAME@', copy: true,
  install_dir: libexec_dir)
infinity_sandbox = executable('infinity-sandbox', 'runtime/sandbox/helper/infinity-sandbox.c',
  dependencies: grid_sandbox_helper_dep, link_depends: infinity_mmap,
  install: true, install_dir: libexec_dir)

# Preloaded into jobs too. An inlined atoi() would call a function that is new in glibc 2.38.
infinity_mpi = shared_module('infinity-mpi', 'runtime/mpi/infinity-mpi.c', name_prefix: '',
  c_args: ['-fno-sanitize=all', '-fno-stack-protector', '-fno-inline'],
  link_args: ['-nostdlib', '-fno-sanitize=all'],
  install: true, install_dir: libexec_dir)

# These three run in every job's sandbox, whose C library may be any version or missing. The
# sanitizers cannot be linked statically.
static_c_args = ['-fno-sanitize=all']
static_link_args = ['-static-pie', '-fno-sanitize=all']

infinity_step = executable('infinity-step', step_sources, write_mark_source, '../common/inf-interrupt.c',
  include_directories: root_inc,
  c_args: static_c_args, link_args: static_link_args, pie: true,
  install: true, install_dir: libexec_dir)

infinity_tee = executable('infinity-tee', tee_sources, include_directories: root_inc,
  c_args: static_c_args, link_args: static_link_args, pie: true, link_depends: [infinity_opens, infinity_mpi, seal_libraries],
  install: true, install_dir: libexec_dir)

infinity_add_driver = executable('infinity-add-driver', 'runtime/sandbox/infinity-add-driver.c',
  include_directories: root_inc, c_args: static_c_args, link_args: static_link_args, pie: true,
  install: true, install_dir: libexec_dir)

# It loads the host's driver, which the sanitizers would disturb.
infinity_gpu_test = executable('infinity-gpu-test', 'runtime/gpu/infinity-gpu-test.c',
  include_directories: root_inc, c_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all',
  link_depends: [infinity_add_driver, infinity_opens], install: true, install_dir: libexec_dir)

# The server and the client of a job's shared folder.
infinity_folder = executable('infinity-folder', 'runtime/folder/infinity-folder.c',
  dependencies: grid_folder_dep,
  install: true, install_dir: libexec_dir)

# Two of these MPI processes carry each guest's chat messages. Their sandbox contains only MPI.
infinity_chat_rank = executable('infinity-chat-rank', 'chat/rank/infinity-chat-rank.c',
  'chat/rank/inf-pair-launcher.c', 'chat/rank/inf-rank-limits.c',
  include_directories: root_inc, dependencies: [mpi_dep, pmix_dep, seccomp_dep],
  c_args: '-fno-sanitize=all', link_args: '-fno-sanitize=all', # to fit its memory limit
  install: true, install_dir: libexec_dir)
