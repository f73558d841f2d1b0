cli_src = files(
  'chat/inf-chat-screen.c',
  'chat/inf-chat-console.c',
  'chat/inf-chat-text.c',
  'commands/inf-cmd-cache.c',
  'commands/inf-cmd-chat.c',
  'commands/inf-cmd-credits.c',
  'commands/inf-cmd-daemon.c',
  'commands/inf-cmd-deploy.c',
  'commands/inf-cmd-files.c',
  'commands/inf-cmd-grid.c',
  'commands/inf-cmd-members.c',
  'commands/inf-cmd-help.c',
  'commands/inf-cmd-host.c',
  'commands/inf-cmd-identity.c',
  'commands/inf-cmd-job-files.c',
  'commands/inf-cmd-jobs.c',
  'commands/inf-cmd-table.c',
  'commands/inf-cmd-job-diff.c',
  'job/inf-job-listing.c',
  'job/inf-sheet-text.c',
  'commands/inf-cmd-peers.c',
  'commands/inf-cmd-places.c',
  'commands/inf-cmd-results.c',
  'commands/inf-cmd-run.c',
  'commands/inf-cmd-sharing.c',
  'commands/inf-cmd-slurm.c',
  'commands/inf-cmd-status.c',
  'commands/inf-cmd-dht.c',
  'commands/inf-cmd-web.c',
  'inf-adoption.c',
  'inf-argv.c',
  'inf-cli.c',
  'inf-command.c',
  'inf-daemon-connection.c',
  'inf-copy-call.c',
  'inf-completion.c',
  'inf-dht-transfer.c',
  'inf-exit.c',
  'inf-gpu-text.c',
  'inf-handover.c',
  'inf-help.c',
  'job/inf-array-report.c',
  'job/inf-cluster-options.c',
  'job/inf-step-channel.c',
  'job/inf-exec.c',
  'job/inf-forward.c',
  'job/inf-input-options.c',
  'job/inf-inspection.c',
  'job/inf-submit-options.c',
  'job/inf-delivery-question.c',
  'job/inf-dry-run.c',
  'job/inf-live-copy.c',
  'job/inf-local-path.c',
  'job/inf-outcome.c',
  'job/inf-question.c',
  'job/inf-remedy-hint.c',
  'job/inf-report.c',
  'job/inf-request.c',
  'job/inf-status-line.c',
  'job/inf-submission.c',
  'job/inf-watch.c',
  'slurm/inf-job-rows.c',
  'slurm/inf-local-queries.c',
  'slurm/inf-local-sbatch.c',
  'slurm/inf-slurm-folder.c',
  'inf-hosted-text.c',
  'inf-idle-warning.c',
  'inf-list.c',
  'inf-older-than.c',
  'job/inf-log-output.c',
  'job/inf-log-reader.c',
  'inf-paged-question.c',
  'inf-peer-columns.c',
  'inf-passphrase.c',
  'inf-progress.c',
  'inf-remote-call.c',
  'job/inf-run-input.c',
  'job/inf-software-request.c',
  'inf-signal-trap.c',
  'inf-suggestion.c',
  'inf-table.c',
  'inf-terminal.c',
  'inf-text.c',
  'inf-transfer-watch.c')
# The CLI is a client of infinityd and uses only common/ and libinfinity/.
cli_deps = [node_client_dep, edit_dep, json_dep, math_dep]

# `infinity daemon enable` writes its own copy of the user service, with the program's path.
user_unit = configuration_data()
user_unit.set_quoted('INF_USER_UNIT',
  import('fs').read('../assets/infinityd.service.in').replace('\n', '\\n'))
configure_file(output: 'inf-user-unit.h', configuration: user_unit)

cli_lib = static_library('inf-cli', cli_src,
  c_pch: '..' / gio_pch,
  include_directories: root_inc, dependencies: cli_deps)
cli_dep = declare_dependency(
  link_with: cli_lib, include_directories: root_inc, dependencies: cli_deps)

infinity_exe = executable('infinity', 'infinity.c', commit_src,
  dependencies: cli_dep, install: true, install_dir: bin_dir)

install_man('infinity.1')

# Shells load these files automatically, so users don't need to run `infinity completion`.
completions = {
  'bash': ['infinity.bash', 'bash-completion/completions'],
  'zsh': ['_infinity', 'zsh/site-functions'],
  'fish': ['infinity.fish', 'fish/vendor_completions.d'],
}
foreach shell, place : completions
  custom_target('completion-' + shell,
    command: [infinity_exe, 'completion', shell],
    capture: true, output: place[0],
    install: true, install_dir: prefix / get_option('datadir') / place[1])
endforeach
