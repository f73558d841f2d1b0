cli_src = files(
  'inf-chat-screen.c',
  'inf-chat-talk.c',
  'inf-chat-text.c',
  'inf-client.c',
  'inf-cmd-away.c',
  'inf-cmd-chat.c',
  'inf-cmd-credits.c',
  'inf-cmd-daemon.c',
  'inf-cmd-files.c',
  'inf-cmd-grid.c',
  'inf-cmd-help.c',
  'inf-cmd-host.c',
  'inf-cmd-identity.c',
  'inf-cmd-jobs.c',
  'inf-cmd-lab.c',
  'inf-cmd-peers.c',
  'inf-cmd-results.c',
  'inf-cmd-run.c',
  'inf-cmd-sharing.c',
  'inf-cmd-status.c',
  'inf-cmd-table.c',
  'inf-cmd-tasks.c',
  'inf-cmd-web.c',
  'inf-command.c',
  'inf-copy-call.c',
  'inf-completion.c',
  'inf-exit.c',
  'inf-grid-picture.c',
  'inf-hours-text.c',
  'inf-job-report.c',
  'inf-job-request.c',
  'inf-job-watch.c',
  'inf-line-editor.c',
  'inf-list.c',
  'inf-log-output.c',
  'inf-peer-columns.c',
  'inf-passphrase.c',
  'inf-progress.c',
  'inf-quantity.c',
  'inf-run-input.c',
  'inf-table.c',
  'inf-terminal.c',
  'inf-text.c',
  'inf-transfer-watch.c')
# all but the lab is a client of infinityd and uses common and the generated client alone
cli_deps = [common_dep, dbus_dep, gio_dep, json_dep, lab_dep, math_dep]

cli_lib = static_library('inf-cli', cli_src,
  include_directories: root_inc, dependencies: cli_deps)
cli_dep = declare_dependency(
  link_with: cli_lib, include_directories: root_inc, dependencies: cli_deps)

infinity_exe = executable('infinity', 'main.c',
  dependencies: cli_dep, install: true, install_dir: bin_dir)

install_man('infinity.1')

# what shells look for by themselves, so that nobody has to call `infinity completion`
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
