#!/bin/bash
# usage: test-package.sh DIR
#
# Installs, upgrades and purges the package that `./dev package` built in DIR, in a fresh virtual
# machine of the matching Debian release.
# shellcheck disable=SC2317 # check and wait_for call them
set -u
here=$(dirname "$(readlink -f "$0")")
dir=$(realpath -m "$1")
package=$(echo "$dir"/infinity_*.deb)

if [ ! -d /run/vm ]; then
  case $package in
    *+debian12_*) exec "$here/../lab/vm/machine.sh" --release bookworm "$here/test-package.sh" "$dir" ;;
    *+debian13_*) exec "$here/../lab/vm/machine.sh" --release trixie "$here/test-package.sh" "$dir" ;;
  esac
  echo "1..0 # SKIP ./dev package has made no package for Debian in $dir"
  exit 0
fi

# shellcheck source=checks.sh
. "$here/checks.sh"
PATH=/usr/bin # not the build tree's programs
cd || exit
# Nodes do not advertise loopback addresses, so they need another address to reconnect after a
# restart.
sudo sh -ec 'ip link add eth0 up type veth peer eth1; ip link set eth1 up; ip address add 192.0.2.1/24 dev eth0' || exit

apt_get() { sudo DEBIAN_FRONTEND=noninteractive apt-get -y -qq -o Dpkg::Use-Pty=0 "$@" >&2; }
system_node() { sudo -u infinity INFINITY_HOME=/var/lib/infinity infinity "$@"; }
no_node_runs() { ! pgrep --exact infinityd; }

installs() { apt_get install "$package" && no_node_runs; }

computes_sum() {
  seq 1000 >numbers
  infinity grid create lab >&2 && infinity run taskadd numbers >&2 && grep -qx 500500 .local/state/infinity/results/*/sum.txt
}

# has_failed SYSTEMCTL…: waits until the unit has failed and is not being restarted.
has_failed() { wait_for 60 prints '^failed$' "$@"; }

yields_to_a_running_node() {
  systemctl --user start infinityd
  has_failed systemctl --user is-active infinityd && wait_for 60 prints 'infinity daemon stop' journalctl --identifier infinityd
}

reports_config_errors() {
  infinity grid invite --uses 30 --lifetime 7d | sudo sh -c 'mkdir /etc/infinity && umask 077 && cat >/etc/infinity/token'
  printf '[join]\ninvite=/etc/infinity/token\nnmae=x\n' | sudo tee /etc/infinity/defaults.ini >&2
  sudo systemctl start infinity
  has_failed systemctl is-active infinity && wait_for 60 prints 'defaults.ini.*unknown key .join. nmae' journalctl --unit infinity
}

joins_by_files() {
  printf '[join]\ninvite=/etc/infinity/token\nname=room-%%h\n[host]\nslots=3\n' | sudo tee /etc/infinity/defaults.ini >&2
  # Start the boot target rather than the unit, to check that the unit is enabled.
  sudo systemctl start multi-user.target && wait_for 120 prints 'room-vm .*/3 ' infinity peers &&
    wait_for 60 sudo test ! -e /etc/infinity/token -a ! -e /var/lib/infinity/invite && prints '"balance" *: *0' system_node status --json
}

start_is_refused() { prints 'cannot accept jobs.*shared by another user' infinity host start; }

only_system_node_hosts() {
  wait_for 60 prints shared-by-other-node infinity status --json && start_is_refused &&
    prints 'Accepts jobs:? +yes' system_node status && prints 'Port 7848 is in use' system_node status
}

reloads_defaults() {
  printf '[rules]\nbusy-percent=99\n' | sudo tee --append /etc/infinity/defaults.ini >&2
  restart_prints '"busy-percent" *: *99' && system_node host set --busy-percent 0 && restart_prints '"busy-percent" *: *0' &&
    prints 'sudo -u infinity INFINITY_HOME' sudo infinity status
}

restart_prints() { sudo systemctl restart infinity && wait_for 60 prints "$1" system_node host show --json; }

pause_applies_to_user_nodes() { system_node host pause && start_is_refused && system_node host resume; }

takes_over() {
  sudo systemctl stop infinity && prints shared-by-other-node infinity status --json && infinity host start >&2 &&
    wait_for 120 prints 'Accepts jobs:? +yes' infinity status &&
    prints 'systemctl start infinity' system_node peers && sudo systemctl start infinity
}

count_old_nodes() { pgrep --exact infinityd | xargs -I @ sudo readlink /proc/@/exe | grep -c deleted; }

# The user's node submits and the system node hosts. The job runs until the test removes a file.
upgrades_during_a_job() {
  local job folder
  dpkg-deb --raw-extract "$package" next && sed -i '/^Version:/s/$/+1/' next/DEBIAN/control &&
    dpkg-deb --root-owner-group -Znone --build next /tmp/next.deb >&2 || return 1
  wait_for 120 prints 'room-vm .*3/3 .*alive' infinity peers || return 1
  job=$(infinity submit --quiet --host room-vm /bin/sh -c 'touch begun; while [ -e begun ]; do sleep 1; done') || return 1
  wait_for 120 prints /begun sudo find /var/lib/infinity/leases || return 1
  folder=$(sudo find /var/lib/infinity/leases -name begun -printf %h)
  apt_get install /tmp/next.deb && wait_for 60 prints 'was updated' journalctl --unit infinity || return 1
  wait_for 120 prints 1 count_old_nodes && sudo rm "$folder/begun" && timeout 120 infinity job wait "$job" >&2
}

restarts_as_new() {
  wait_for 120 prints 0 count_old_nodes && wait_for 120 prints 'room-vm .*3/3 .*alive' infinity peers &&
    infinity run --host room-vm taskadd numbers >&2
}

purges() {
  apt_get purge infinity && wait_for 120 no_node_runs && [ -e .local/state/infinity/identity ] &&
    ! sudo find /etc /usr /var/lib -xdev -iname '*infinity*' | grep . >&2
}

echo 1..12
check "the package installs without starting a node" installs
check "a new user can create a grid and run a job" computes_sum
check "the user unit fails with a reason when a node is already running" yields_to_a_running_node
check "the system unit fails with a reason when defaults.ini is invalid" reports_config_errors
check "the system node joins with the settings in defaults.ini, without a grant" joins_by_files
check "the user's node reports that the system node shares the machine" only_system_node_hosts
check "the user's node does not host while the system node is paused" pause_applies_to_user_nodes
check "the user's node can start hosting once the system node is stopped, and commands do not restart that node" takes_over
check "the system node reapplies defaults.ini only when it has changed" reloads_defaults
check "a job outlives an upgrade" upgrades_during_a_job
check "both nodes then restart as the new version" restarts_as_new
check "a purge stops the nodes and leaves only files in home directories" purges
