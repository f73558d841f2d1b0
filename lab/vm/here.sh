#!/usr/bin/env bash
# here.sh COMMAND…: runs it as root in a kernel of its own, with this machine's files and the caller's rights to them.
# See README.md here.
set -euo pipefail
# shellcheck source=kernel.sh
. "$(dirname "$(readlink -f "$0")")/kernel.sh"

vm_prepare "$@"
vm_run 3072 root=/dev/root rootfstype=hostfs rootflags=/ "init=$work/boot-here"
