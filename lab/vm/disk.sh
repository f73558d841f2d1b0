#!/usr/bin/env bash
# disk.sh RELEASE: prints the path of a disk with a minimal Debian, and makes it first where there is none.
set -euo pipefail
release=$1 dir=${XDG_CACHE_HOME:-$HOME/.cache}/infinity
# What is made differently has another name.
disk=$dir/vm-$release-$(sha256sum "$0" | cut -c 1-12).ext2

packages=(systemd-sysv dbus-user-session libpam-systemd sudo kmod iproute2 iptables procps iputils-ping less
  # what Infinity's programs are linked with and start
  bubblewrap openmpi-bin libarchive13 libglib2.0-0 libgmp10 libjson-glib-1.0-0 libseccomp2 libsodium23 libsqlite3-0
  libcurl4 libsoup-3.0-0 libssh-4 libssl3)

# "owner" is an ordinary user, whose services run without anybody logged in. The first program takes the rest from the
# clone, so that the disk needn't be made anew when that changes.
customize() {
  cat <<'SH'
set -e
chroot "$1" useradd --create-home --groups systemd-journal --shell /bin/bash owner
mkdir -p "$1/var/lib/systemd/linger"
touch "$1/var/lib/systemd/linger/owner"
echo "owner ALL=(ALL) NOPASSWD: ALL" >"$1/etc/sudoers.d/owner"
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
  echo "making a minimal Debian ($release) in $dir, once: a minute or so" >&2
  mmdebstrap --quiet --variant=minbase --include="${packages[*]}" --dpkgopt=force-unsafe-io \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
    --dpkgopt='path-exclude=/usr/share/locale/*' --customize-hook="$(customize)" "$release" - |
    # 3 GB, of which only what is written takes room
    genext2fs --tarball - --block-size 4096 --size-in-blocks 786432 --number-of-inodes 200000 "$disk.new" >&2
  mv "$disk.new" "$disk"
fi
printf '%s\n' "$disk"
