#!/bin/bash
# usage: test-shared-home.sh BUILD
#
# Deploys to ada, an ordinary user whose home is on NFS, and boots the machine three times. The last
# boot has another machine ID. The founder's machine, oak, is a pair of namespaces.
# shellcheck disable=SC2317 # check and wait_for call them
set -u
here=$(dirname "$(readlink -f "$0")")
build=$1
archives=$build/tests/vm/shared-home
progress=/var/lib/shared-home-test
# The server's path, because root has no rights on the mount.
states=/srv/homes/ada/.local/state/infinity

# shellcheck source=checks.sh
. "$here/checks.sh"
if [ ! -d /run/vm ]; then
  rm -rf "$archives"
  mkdir -p "$archives"
  "$here/../../packaging/portable.sh" "$build" "$archives" >/dev/null || exit
fi
enter_vm "$build"
[ "$(id -u)" = 0 ] || exec sudo "$0" "$@"
cd /

# on_oak COMMAND-LINE
on_oak() {
  nsenter --net=/run/netns/oak --uts=/run/oak-uts setpriv --reuid owner --regid owner --init-groups --reset-env \
    env INFINITY_LOAD=/dev/null LANG=C.UTF-8 sh -c "cd; PATH=\$HOME/.local/bin:\$PATH; $1"
}

# shows PATTERN COMMAND-LINE: runs it on oak, and sets $output.
shows() {
  output=$(on_oak "$2" 2>&1)
  printf '%s\n' "\$ $2" "$output" | sed 's/^/# /'
  [[ $output =~ $1 ]]
}

# The MAC addresses are fixed, because a new one suggests to a node that its disk was cloned.
start_oak() {
  ip netns add oak
  touch /run/oak-uts
  unshare --uts=/run/oak-uts hostname oak
  ip link add eth0 address 02:00:00:00:00:01 type veth peer eth0 address 02:00:00:00:00:02 netns oak
  ip address add 10.9.0.1/24 dev eth0
  ip link set eth0 up
  ip -netns oak address add 10.9.0.2/24 dev eth0
  ip -netns oak link set eth0 up
  ip -netns oak link set lo up
}

set_up() {
  mkdir -p /srv/homes /nfs
  useradd --create-home --home-dir /srv/homes/ada --password '*' ada
  usermod --home /nfs/ada ada
  on_oak "mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519"
  printf '%s\n' 'HostName 10.9.0.1' 'User ada' 'StrictHostKeyChecking accept-new' 'LogLevel ERROR' >~owner/.ssh/config
  install -D -m 644 ~owner/.ssh/id_ed25519.pub /srv/homes/ada/.ssh/authorized_keys
  echo 'SetEnv INFINITY_LOAD=/dev/null' >/etc/ssh/sshd_config.d/load.conf
  echo '/srv/homes *(rw,async,fsid=0,no_subtree_check)' >/etc/exports
  printf '%s\n' '[nfsd]' grace-time=10 lease-time=10 >/etc/nfs.conf.d/quick.conf
  echo '127.0.0.1:/ /nfs nfs4 x-systemd.requires=nfs-server.service,x-systemd.mount-timeout=300 0 0' >>/etc/fstab
  systemctl --quiet enable ssh.service remote-fs.target
  systemctl start ssh.service nfs.mount
  # Without polkit, only root can turn on lingering.
  loginctl enable-linger ada
  on_oak "'$here/../../packaging/deploy/install.sh' '$archives'/*.tar.gz" 2>&1 | sed 's/^/# /'
  [ "$(stat --file-system --format %T /nfs/ada)" = nfs ]
}

is_logged_out() { [ "$(loginctl show-user ada --property State --value)" = lingering ]; }

is_service() { grep -q /infinityd.service "/proc/$(pgrep -o -u ada -x infinityd)/cgroup"; }

runs_job() {
  wait_for 60 is_logged_out && wait_for 120 is_service || return 1
  shows '(^|[[:space:]])vm$' 'timeout 240 infinity run -q --wait --host vm printenv INFINITY_HOST'
}

deploys() {
  shows 'vm: joined' 'infinity-deploy vm' || return 1
  on_oak 'ssh vm .local/bin/infinity status' 2>&1 | grep 'Node ID' >"$progress/node-id" || return 1
  basename "$states"/vm-* >"$progress/state"
}

# The service has already made an empty state.
status_advises() {
  wait_for 120 on_oak 'ssh vm .local/bin/infinity status' &&
    shows "'infinity daemon adopt $(<"$progress/state")'" 'ssh vm .local/bin/infinity status'
}

deploying_advises() {
  shows "'(ssh vm [^']* adopt [^']*)'" 'infinity-deploy vm' && advice=${BASH_REMATCH[1]}
}

# oak is a second NFS client, so only the server knows of its lock.
refuses_state_in_use() {
  local lock
  lock=/mnt/ada/.local/state/infinity/$(<"$progress/state")/bus.lock
  nsenter --net=/run/netns/oak --uts=/run/oak-uts mount -t nfs4 10.9.0.1:/ /mnt || return 1
  setpriv --reuid ada flock --no-fork "$lock" sh -c 'touch /tmp/locked; exec sleep infinity' &
  wait_for 60 test -e /tmp/locked && shows 'is in use' "$advice"
  local status=$?
  kill $!
  wait $!
  umount /mnt
  return $status
}

adopts() {
  shows Adopted "$advice" && shows "$(<"$progress/node-id")" 'ssh vm .local/bin/infinity status' &&
    [ -e "$(echo "$states"/*.replaced-*)/jobs.db" ]
}

reboot_machine() {
  echo "$n" >"$progress/checks"
  on_oak 'infinity daemon stop' >&2
  exec /run/vm/reboot
}

start_oak
if [ ! -d "$progress" ]; then
  mkdir "$progress"
  echo 1..9
  check "the home is on NFS" set_up
  check "an ordinary user deploys" deploys
  check "a job runs after logout" runs_job
  reboot_machine
fi
n=$(<"$progress/checks")
on_oak 'infinity daemon start'
if [ ! -e "$progress/old-machine-id" ]; then
  check "a job runs after a reboot, without a login" runs_job
  # A new system image has another ID, and nothing in /var/tmp.
  systemctl stop "user@$(id -u ada)"
  rm -r /var/tmp/.infinity-*
  mv /etc/machine-id "$progress/old-machine-id"
  systemd-id128 new >/etc/machine-id
  reboot_machine
fi
check "with a new machine ID, the status names the old state" status_advises
check "deploying does too" deploying_advises
check "a state that another NFS client has locked is refused" refuses_state_in_use
check "the advice adopts the state, and keeps the empty one" adopts
check "the service runs a job with the adopted state" runs_job
