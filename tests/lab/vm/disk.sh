#!/usr/bin/env bash
# Usage: disk.sh RELEASE
#
# Prints the path of a disk image with a minimal Debian, and creates the image if necessary.
set -euo pipefail
release=$1 dir=${XDG_CACHE_HOME:-$HOME/.cache}/infinity
# The name includes a hash of this script, so that a change to it creates a new image.
disk=$dir/vm-$release-$(sha256sum "$0" | cut -c 1-12).ext2

packages=(systemd-sysv dbus-user-session libpam-systemd sudo kmod iproute2 iptables procps iputils-ping less python3
  # For tests/vm/test-shared-home.sh
  nfs-kernel-server openssh-server
  # Infinity's run-time dependencies
  bubblewrap openmpi-bin libarchive13 libglib2.0-0 libgmp10 libjson-glib-1.0-0 libseccomp2 libsodium23 libsqlite3-0 libzstd1
  glib-networking libcurl4 libedit2 libmicrohttpd12 libmnl0 libssh-4 libssl3 libwayland-client0 libxcb-screensaver0)

# Adds "owner", an ordinary user with lingering enabled. vm-boot loads the boot scripts from outside
# the image, so that changing them does not require a new image.
customize() {
  cat <<'SH'
set -e
chroot "$1" useradd --create-home --groups systemd-journal --shell /bin/bash owner
mkdir -p "$1/var/lib/systemd/linger"
touch "$1/var/lib/systemd/linger/owner"
echo "owner ALL=(ALL) NOPASSWD: ALL" >"$1/etc/sudoers.d/owner"
# These would slow down each boot. A test that needs them starts them.
chroot "$1" systemctl --quiet disable ssh.service nfs-server.service nfs-client.target nfs-blkmap.service rpcbind.service rpcbind.socket
echo vm >"$1/etc/hostname"
echo "127.0.0.1 localhost vm" >"$1/etc/hosts"
cat >"$1/usr/sbin/vm-boot" <<'BOOT'
#!/bin/sh
mount -t tmpfs -o mode=755,nosuid,nodev tmpfs /run
mkdir /run/vm
mount -t hostfs -o "$vm_work" none /run/vm
exec /run/vm/boot
BOOT
chmod 755 "$1/usr/sbin/vm-boot"
SH
}

mkdir -p "$dir"
exec 9>"$dir/vm.lock"
flock 9
if [ ! -f "$disk" ]; then
  rm -f "$dir/vm-$release-"*
  echo "creating a Debian $release disk image in $dir (first use only, about a minute)" >&2
  mmdebstrap --quiet --variant=minbase --include="${packages[*]}" --dpkgopt=force-unsafe-io \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
    --dpkgopt='path-exclude=/usr/share/locale/*' --customize-hook="$(customize)" "$release" - |
    # A sparse 3 GB file
    genext2fs --tarball - --block-size 4096 --size-in-blocks 786432 --number-of-inodes 200000 "$disk.new" >&2
  mv "$disk.new" "$disk"
fi
printf '%s\n' "$disk"
