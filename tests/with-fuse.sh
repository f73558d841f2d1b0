#!/usr/bin/env bash
# usage: with-fuse.sh COMMAND…
#
# Runs COMMAND with a /dev/fuse that all users can open, as udev sets it up on Debian. Without udev,
# only root can open it. This needs root, and only COMMAND sees the change. If the change is not
# possible, COMMAND runs without it.
set -euo pipefail

if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ] || [ "$(stat -c %a /dev/fuse)" = 666 ] || ! unshare --mount true 2>/dev/null; then
  exec "$@"
fi
# shellcheck disable=SC2016 # for the inner shell
exec unshare --mount bash -c '
  if mount -t tmpfs fuse /mnt; then
    mknod -m 666 /mnt/fuse c 10 229 && mount --bind /mnt/fuse /dev/fuse
    umount /mnt
  fi
  exec "$@"' with-fuse "$@"
