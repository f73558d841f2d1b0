#!/bin/bash
# usage: test-service.sh BUILD
#
# Tests the behavior that needs systemd. When called outside a virtual machine, it boots one.
# shellcheck disable=SC2317 # check and wait_for call them
set -u
here=$(dirname "$(readlink -f "$0")")
build=$1

PATH=$build/cli:$build/daemon:$PATH
# shellcheck source=checks.sh
. "$here/checks.sh"
enter_vm "$build"

main_pid() { systemctl --user show --property MainPID --value infinityd; }

starts() { infinity daemon enable && wait_for 60 infinity status && [ "$(main_pid)" != 0 ]; }

prints_boot_command() {
  prints "/infinity' daemon start" unshare --map-root-user --mount sh -c 'mount -t tmpfs none /run/systemd; infinity daemon enable'
}

restarts() {
  local pid
  pid=$(main_pid)
  is_another() { [ "$(main_pid)" != 0 ] && [ "$(main_pid)" != "$pid" ]; }
  kill -KILL "$pid" && wait_for 60 is_another && wait_for 60 infinity status
}

has_control_groups() { ! infinity status --json | list_missing | grep -x cgroups; }

# The kernel must kill the job, not the memory monitor that is used without control groups.
enforces_memory_limit() {
  local log
  log=$(cd / && infinity run --memory 200M "$build/tests/system/grid-payload" allocate 2>&1)
  [[ $log == *"needed more than"* ]] || {
    printf '%s\n' "$log" | sed 's/^/# /'
    return 1
  }
  sudo dmesg | grep -q 'Memory cgroup out of memory: Killed process .*(grid-payload)'
}

# A user logs in, enables the node and logs out. Their service manager then starts, as at boot.
outlives_login() {
  as_guest() {
    sudo systemd-run --quiet --collect --pipe --wait --property User=guest --property PAMName=login "$@"
  }
  is_logged_out() { [ "$(loginctl show-user guest --property State --value)" = lingering ]; }
  local enable=(env "INFINITY_HOME=/home/guest/100% node" "$build/cli/infinity" daemon enable)
  # Without polkit, only root can turn on lingering.
  sudo useradd --create-home guest && prints 'sudo loginctl enable-linger guest' as_guest "${enable[@]}" || return 1
  sudo loginctl enable-linger guest && as_guest "${enable[@]}" && wait_for 30 is_logged_out || return 1
  sudo systemctl restart "user@$(id -u guest)" && wait_for 60 sudo -u guest "${enable[@]:0:3}" status
}

# The machine has one CPU. While the owner's program uses 2 s of it, a busy job may use at most 5%
# of that.
yields_to_owner() {
  local job rank before taken
  ticks() { awk '{print $14 + $15}' "/proc/$rank/stat"; }
  job=$(infinity submit /usr/bin/md5sum /dev/zero 2>/dev/null) && wait_for 60 pgrep -x md5sum || return 1
  rank=$(pgrep -x md5sum)
  grep -qx '100000 100000' "/sys/fs/cgroup$(cut -d: -f3 "/proc/$rank/cgroup")/cpu.max" || return 1
  has_run() { [ "$(ticks)" -ge 20 ]; }
  wait_for 30 has_run || return 1
  systemd-run --quiet --user --unit owner sha1sum /dev/zero && wait_for 30 pgrep -x sha1sum || return 1
  before=$(ticks)
  has_computed() { [ "$(ps -o cputimes= -C sha1sum)" -ge 2 ]; }
  wait_for 60 has_computed || return 1
  taken=$(($(ticks) - before))
  echo "# the job took $taken ticks beside the owner's 200"
  systemctl --user stop owner && infinity job cancel "$job" >/dev/null 2>&1 && [ "$taken" -le 10 ]
}

freezes_jobs() {
  local job
  job=$(infinity submit /usr/bin/b2sum /dev/zero 2>/dev/null) && wait_for 60 pgrep -x b2sum || return 1
  infinity host pause >&2 && wait_for 30 has_freezer_state b2sum 1 || return 1
  infinity host resume >&2 && wait_for 30 has_freezer_state b2sum 0 && infinity job cancel "$job" >&2
}

echo 1..8
check "without systemd, a command for the boot is printed" prints_boot_command
check "the user's service starts" starts
check "it restarts after a crash" restarts
check "it has control groups for its jobs" has_control_groups
check "the kernel enforces a job's memory limit" enforces_memory_limit
check "a job has a CPU limit, and yields the CPU to the owner's programs" yields_to_owner
check "a pause freezes a job with its control group" freezes_jobs
check "it starts while its user is logged out" outlives_login
