# A room may use those above it. host/ and submit/ are the two sides of a lease: neither knows the other.
subdir('ledger')
subdir('internet')
subdir('job')
subdir('lease')
subdir('folder')
subdir('sandbox')
subdir('mpi')
subdir('net')

job_context_lib = static_library('inf-job-context', 'inf-job-context.c',
  dependencies: [grid_ledger_dep, grid_net_dep, gossip_dep, files_dep])

job_context_dep = declare_dependency(
  link_with: job_context_lib,
  dependencies: [grid_ledger_dep, grid_net_dep, gossip_dep, files_dep])

subdir('host')
subdir('submit')
subdir('chat')

# What a node starts for a job lies in one folder here, as it does when installed.
infinity_sandbox = executable('infinity-sandbox', 'sandbox/helper/infinity-sandbox.c',
  dependencies: grid_sandbox_helper_dep,
  install: true, install_dir: libexec_dir)

# Started once per host of every job: plain C, to be there at once.
infinity_agent = executable('infinity-agent', 'mpi/infinity-agent.c',
  include_directories: root_inc,
  install: true, install_dir: libexec_dir)

# Started once per rank, and gone at once: plain C too.
infinity_tee = executable('infinity-tee', 'mpi/infinity-tee.c', include_directories: root_inc,
  install: true, install_dir: libexec_dir)

# Either end of the folder that the hosts of a job share.
infinity_folder = executable('infinity-folder', 'folder/infinity-folder.c',
  dependencies: grid_folder_dep,
  install: true, install_dir: libexec_dir)

# One of the two processes that carry a guest's chat, in a sandbox with MPI alone.
infinity_chat_rank = executable('infinity-chat-rank', 'chat/infinity-chat-rank.c',
  dependencies: mpi_dep,
  install: true, install_dir: libexec_dir)
