#!/bin/bash
# test-package.sh DIR: the life of the package that `./dev package` left in DIR, in a new machine of the release it was made for.
# shellcheck disable=SC2317 # check and wait_for call them
set -u
here=$(dirname "$(readlink -f "$0")")
dir=$(realpath -m "$1")
package=$(echo "$dir"/infinity_*.deb)

if [ ! -d /run/vm ]; then
  case $package in
    *+debian12_*) exec "$here/../../lab/vm/machine.sh" --release bookworm "$here/test-package.sh" "$dir" ;;
    *+debian13_*) exec "$here/../../lab/vm/machine.sh" --release trixie "$here/test-package.sh" "$dir" ;;
  esac
  echo "1..0 # SKIP ./dev package has made no package for Debian in $dir"
  exit 0
fi

# shellcheck source=checks.sh
. "$here/checks.sh"
PATH=/usr/bin # not the build tree's programs
cd || exit
# Nodes tell each other no loopback address, and need another to meet again after a restart.
sudo sh -ec 'ip link add eth0 up type veth peer eth1; ip link set eth1 up; ip address add 192.0.2.1/24 dev eth0' || exit

apt_get() { sudo DEBIAN_FRONTEND=noninteractive apt-get -y -qq -o Dpkg::Use-Pty=0 "$@" >&2; }
system_node() { sudo -u infinity INFINITY_HOME=/var/lib/infinity infinity "$@"; }
no_node_runs() { ! pgrep --exact infinityd; }

# says PATTERN COMMAND…: whether it prints that.
says() { [[ $("${@:2}" 2>&1) =~ $1 ]]; }

installs() { apt_get install "$package" && no_node_runs; }

adds_up() {
  seq 1000 >numbers
  infinity grid create lab && infinity run taskadd numbers >&2 && grep -qx 500500 .local/state/infinity/results/*/sum.txt
}

# gives_up SYSTEMCTL…: whether that unit has failed, and is not about to be started again.
gives_up() { wait_for 60 says '^failed$' "$@"; }

yields_to_a_running_node() {
  systemctl --user start infinityd
  gives_up systemctl --user is-active infinityd && wait_for 60 says 'infinity daemon stop' journalctl --identifier infinityd
}

names_mistakes() {
  infinity grid invite --uses 30 --days 7 | sudo sh -c 'mkdir /etc/infinity && umask 077 && cat >/etc/infinity/token'
  printf '[join]\ninvite=/etc/infinity/token\nnmae=x\n[host]\nslots=many\n' | sudo tee /etc/infinity/defaults.ini >&2
  sudo systemctl start infinity
  gives_up systemctl is-active infinity && wait_for 60 says 'defaults.ini.*nmae is unknown.*slots is not a number' journalctl --unit infinity
}

joins_by_files() {
  printf '[join]\ninvite=/etc/infinity/token\nname=room-%%h\n[host]\nslots=3\n' | sudo tee /etc/infinity/defaults.ini >&2
  # What a boot starts, so that the unit has to be enabled.
  sudo systemctl start multi-user.target && wait_for 120 says 'room-vm .*/3 ' infinity peers &&
    wait_for 60 sudo test ! -e /etc/infinity/token -a ! -e /var/lib/infinity/invite && says '"balance" *: *0' system_node status --json
}

lends_once() {
  wait_for 60 says lent-by-another infinity status && says 'not now.*lent-by-another' infinity host start &&
    says 'Takes jobs:? +yes' system_node status && says 'Port 7848 is in use' system_node status
}

follows_its_file() {
  printf '[rules]\nbusy-percent=99\n' | sudo tee --append /etc/infinity/defaults.ini >&2
  restart_says '"busy-percent" *: *99' && system_node host set --busy-percent 0 && restart_says '"busy-percent" *: *0' &&
    says 'sudo -u infinity INFINITY_HOME' sudo infinity status
}

restart_says() { sudo systemctl restart infinity && wait_for 60 says "$1" system_node host show --json; }

binds_users() { system_node host pause && says lent-by-another infinity host start && system_node host resume; }

takes_over() {
  sudo systemctl stop infinity && wait_for 120 says 'Takes jobs:? +yes' infinity status &&
    says 'systemctl start infinity' system_node peers && sudo systemctl start infinity
}

count_old_nodes() { pgrep --exact infinityd | xargs -I @ sudo readlink /proc/@/exe | grep -c deleted; }

# The user's node submits and the system's hosts. The job ends when the test lets it.
upgrades_during_a_job() {
  local job folder
  dpkg-deb --raw-extract "$package" next && sed -i '/^Version:/s/$/+1/' next/DEBIAN/control &&
    dpkg-deb --root-owner-group -Znone --build next /tmp/next.deb >&2 || return 1
  wait_for 120 says 'room-vm .*3/3 .*alive' infinity peers || return 1
  job=$(infinity submit --quiet --host room-vm /bin/sh -c 'touch begun; while [ -e begun ]; do sleep 1; done') || return 1
  wait_for 120 says /begun sudo find /var/lib/infinity/leases || return 1
  folder=$(sudo find /var/lib/infinity/leases -name begun -printf %h)
  apt_get install /tmp/next.deb && wait_for 60 says 'was updated' journalctl --unit infinity || return 1
  says 2 count_old_nodes && sudo rm "$folder/begun" && timeout 120 infinity job wait "$job" >&2
}

restarts_as_new() {
  wait_for 120 says 0 count_old_nodes && wait_for 120 says 'room-vm .*3/3 .*alive' infinity peers &&
    infinity run --host room-vm taskadd numbers >&2
}

purges() {
  apt_get purge infinity && wait_for 120 no_node_runs && [ -e .local/state/infinity/identity ] &&
    ! sudo find /etc /usr /var/lib -xdev -iname '*infinity*' | grep . >&2
}

echo 1..12
check "it installs, and starts nothing" installs
check "a newcomer founds a grid and gets a sum" adds_up
check "the user's unit says why it can't start beside that node, once" yields_to_a_running_node
check "so does the system's of mistakes in defaults.ini" names_mistakes
check "the machine joins by files, with their name and rules and without a grant" joins_by_files
check "the user's node gives way to the system's, and says so" lends_once
check "it does so too while that one pauses" binds_users
check "it lends the machine when that one is stopped, which no command undoes" takes_over
check "the system's node takes defaults.ini again when it has changed, and only then" follows_its_file
check "a job outlives an upgrade" upgrades_during_a_job
check "both nodes then restart as the new version" restarts_as_new
check "a purge ends the nodes, and leaves only what is in homes" purges
