#!/usr/bin/env bash
# Usage: machine.sh [--release NAME] [COMMAND…]
#
# Runs COMMAND or a shell as an ordinary user in a fresh Debian VM with systemd.
set -euo pipefail
# shellcheck source=kernel.sh
. "$(dirname "$(readlink -f "$0")")/kernel.sh"

usage_error() {
  echo "./dev vm: $*" >&2
  exit 2
}

# Default to this machine's release, so that programs built here run in the VM.
release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
case $release in bookworm | trixie) ;; *) release=trixie ;; esac
if [ "${1:-}" = --release ]; then
  case ${2:-} in bookworm | trixie) release=$2 ;; *) usage_error "--release must be bookworm or trixie" ;; esac
  shift 2
fi

vm_prepare "$@"
[ $# -gt 0 ] || [ -e "$work/interactive" ] || usage_error "a shell needs a terminal; give a command to run instead"
disk=$("$vm_dir/disk.sh" "$release")
# By default, Debian 13's mount uses a newer system call, with which hostfs rejects a bare directory
# option.
boot=(vm_run 2048 LIBMOUNT_FORCE_MOUNT2=always "ubd0=$work/changes,$disk" root=/dev/ubda init=/usr/sbin/vm-boot "vm_work=$work")
"${boot[@]}"
while [ -e "$work/rebooting" ]; do
  rm "$work/rebooting" "$work/status"
  "${boot[@]}"
done
