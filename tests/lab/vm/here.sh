#!/usr/bin/env bash
# Usage: here.sh COMMAND…
#
# Runs COMMAND as root in user-mode Linux, on this machine's files, with the caller's file
# permissions.
set -euo pipefail
# shellcheck source=kernel.sh
. "$(dirname "$(readlink -f "$0")")/kernel.sh"

vm_prepare "$@"
ln -s /usr/lib/uml/modules "$work/modules"
vm_run 3072 root=/dev/root rootfstype=hostfs rootflags=/ "init=$work/boot-here"
