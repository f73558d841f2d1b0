#!/bin/bash
# usage: test-system-unit.sh BUILD
#
# Runs the build tree's daemon in the Debian package's system unit, in a virtual machine.
# shellcheck disable=SC2317 # check and wait_for call them
set -u
here=$(dirname "$(readlink -f "$0")")
build=$1
# shellcheck source=checks.sh
. "$here/checks.sh"
enter_vm "$build"

PATH=$build/cli:$PATH
group=/sys/fs/cgroup/system.slice/infinity.service
cd || exit

system_node() { sudo -u infinity INFINITY_HOME=/var/lib/infinity /opt/build/cli/infinity "$@"; }
is_available() { prints 'system .*[1-9]/[0-9]+ .*alive' infinity peers; }

install_unit() {
  sudo sh -es "$build" "$here/../../packaging/debian" <<'SH'
ip link add eth0 up type veth peer eth1
ip link set eth1 up
ip address add 192.0.2.1/24 dev eth0
modprobe -a fuse overlay
chmod 666 /dev/fuse
umount /lib/modules # a mount below /usr prevents overlays
mkdir -p /opt/build /usr/libexec/infinity /etc/infinity
mount --bind "$1" /opt/build
ln -s /opt/build/daemon/infinityd /usr/bin/
cp "$2/infinity-first-start" /usr/libexec/infinity/
cp "$2/infinity.service" /etc/systemd/system/
systemd-sysusers "$2/infinity.sysusers"
printf '[join]\nname=system\n' >/etc/infinity/defaults.ini
SH
}

joins() {
  infinity grid create lab >/dev/null && infinity grid invite | sudo tee /etc/infinity/invite >/dev/null &&
    sudo systemctl start infinity && wait_for 120 is_available
}

# The node tests control groups, FUSE, direct sockets and overlays when it starts.
has_all_features() {
  system_node status >report 2>&1 && journalctl --unit infinity >>report &&
    ! grep -E 'is missing|more disk space' report >&2
}

is_hardened() {
  local pid
  pid=$(systemctl show --property MainPID --value infinity)
  prints 'CapBnd:.0{16}.*NoNewPrivs:.1.*Seccomp:.2' cat "/proc/$pid/status" &&
    prints 'Read-only' sudo touch "/proc/$pid/root/var/lib/file"
}

enforces_memory_limit() {
  prints 'needed more than' infinity run --host system --memory 100M "$build/tests/grid/runtime/sandbox/hold-memory" shared-raw 300 1 &&
    prints 'oom_memcg=/system.slice/infinity.service/infinity-sandbox-' sudo dmesg
}

limits_cpu_time() {
  local job
  has_limit() { grep -qsx '100000 100000' "$group"/infinity-sandbox-*/cpu.max; }
  job=$(infinity submit --quiet --host system sleep 600) && wait_for 60 has_limit &&
    infinity job cancel "$job" >&2
}

freezes_jobs() {
  local job
  job=$(infinity submit --quiet --host system b2sum /dev/zero) && wait_for 60 pgrep -x b2sum || return 1
  system_node host pause >&2 && wait_for 30 has_freezer_state b2sum 1 || return 1
  system_node host resume >&2 && wait_for 30 has_freezer_state b2sum 0 || return 1
  infinity job cancel "$job" >&2 && wait_for 60 has_no_job_groups
}

has_no_job_groups() { ! compgen -G "$group/infinity-sandbox-*"; }

runs_next_job() {
  prints 'Linux' infinity run --host system uname && wait_for 30 has_no_job_groups &&
    prints '^0$' systemctl show --property NRestarts --value infinity
}

shares_files() {
  chmod 755 . && seq 1000 >numbers && system_node files add "$PWD/numbers" >&2 &&
    mkdir copy && wait_for 60 env -C copy infinity files get numbers && cmp numbers copy/numbers
}

restarts() {
  sudo systemctl kill --signal KILL infinity
  wait_for 60 prints '^1$' systemctl show --property NRestarts --value infinity &&
    wait_for 60 system_node peers && has_all_features && grep -q memory "$group/cgroup.subtree_control"
}

echo 1..9
install_unit >&2
check "the system node joins a grid" joins
check "it has control groups, shared folders, direct sockets and overlays" has_all_features
check "it has no privileges and a read-only system" is_hardened
check "the kernel enforces a job's memory limit" enforces_memory_limit
check "the node survives that, and removes its jobs' control groups" runs_next_job
check "a job's CPU time is limited to its slots" limits_cpu_time
check "a pause freezes a job with its control group" freezes_jobs
check "it shares a file from a home directory" shares_files
check "it has control groups again after a crash" restarts
