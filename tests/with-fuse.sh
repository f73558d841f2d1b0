#!/usr/bin/env bash
# with-fuse.sh COMMAND…: runs it with a /dev/fuse that is open to all, as udev makes it on Debian; machines without udev
# keep it to root. That takes root, and is seen by nobody but the command. Where it can't be had, the command runs as it is.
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
