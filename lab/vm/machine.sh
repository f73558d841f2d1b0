#!/usr/bin/env bash
# machine.sh [--release NAME] [COMMAND…]: a Debian machine with systemd, new for each call, in which an ordinary user
# runs COMMAND, or a shell. See README.md here.
set -euo pipefail
# shellcheck source=kernel.sh
. "$(dirname "$(readlink -f "$0")")/kernel.sh"

wrong() {
  echo "./dev vm: $*" >&2
  exit 2
}

# Programs that were built here run there when both are the same Debian.
release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
case $release in bookworm | trixie) ;; *) release=trixie ;; esac
if [ "${1:-}" = --release ]; then
  case ${2:-} in bookworm | trixie) release=$2 ;; *) wrong "--release takes bookworm or trixie" ;; esac
  shift 2
fi

vm_prepare "$@"
[ $# -gt 0 ] || [ -e "$work/interactive" ] || wrong "a shell takes a terminal; else name a command"
disk=$("$vm_dir/disk.sh" "$release")
# Debian 13's mount would use a newer system call, by which hostfs takes no bare directory.
vm_run 2048 LIBMOUNT_FORCE_MOUNT2=always "ubd0=$work/changes,$disk" root=/dev/ubda init=/usr/sbin/vm-boot "vm_work=$work"
