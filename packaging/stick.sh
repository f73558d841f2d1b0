#!/usr/bin/env bash
# Usage: stick.sh DIR
#
# Builds DIR/infinity-stick.img from the package that debian.sh left in DIR. Needs no root.
# See docs/internals/packaging.md#the-stick.
set -euo pipefail
out=$(realpath "$1")
here=$(dirname "$(readlink -f "$0")")
package=$(echo "$out"/infinity_*.deb)
PATH=$PATH:/usr/sbin
# shellcheck source=/dev/null
. /etc/os-release

# The package needs the libraries of the release that built it. Only the kernel and the firmware
# come from this one; see stick/root/etc/apt/preferences.d/kernel.
kernel_release=trixie
packages=(
  linux-image-amd64 initramfs-tools zstd shim-signed grub-efi-amd64-signed
  firmware-bnx2 firmware-bnx2x firmware-intel-misc firmware-misc-nonfree firmware-qlogic firmware-realtek
  systemd-sysv systemd-timesyncd udev dbus ca-certificates e2fsprogs fdisk jq
)
basic_data_type=EBD0A0A2-B9E5-4433-87C0-68B6B72699C7
settings_mib=16
boot_mib=96
root_uuid=$(cat /proc/sys/kernel/random/uuid)
# With panic=, the initramfs reboots after an error, instead of starting a shell.
kernel_options="root=PARTUUID=$root_uuid rootfstype=squashfs ro noresume systemd.gpt_auto=0 panic=60 quiet loglevel=3"

list_sources() {
  local release options='[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]'
  for release in "$VERSION_CODENAME" "$kernel_release"; do
    echo "deb $options http://deb.debian.org/debian $release main non-free-firmware"
    echo "deb $options http://deb.debian.org/debian-security $release-security main non-free-firmware"
  done
}

# Writes root.squashfs, and the kernel and the boot loaders to boot/.
make_root() {
  tar -c --owner=0 --group=0 --mode=u+w,go=rX -f files.tar -C "$here/stick/root" .
  list_sources | sort -u >sources.list
  mkdir boot
  # shellcheck disable=SC2016 # mmdebstrap gives its hooks the tree as $1
  mmdebstrap --quiet --variant=apt --include="${packages[*]}" --dpkgopt="$(cat "$here/stick/dpkg.cfg")" \
    --setup-hook='tar-in files.tar /' \
    --customize-hook="upload ${package@Q} /tmp/infinity.deb" \
    --customize-hook="upload ${here@Q}/stick/customize.sh /tmp/customize.sh" \
    --customize-hook='chroot "$1" env -u APT_CONFIG -u TMPDIR sh /tmp/customize.sh' \
    --customize-hook='sync-out /tmp/boot boot' \
    "$VERSION_CODENAME" root.tar - <sources.list
  mksquashfs - root.squashfs -tar -quiet -no-progress -no-xattrs -all-root -root-mode 755 \
    -comp zstd -Xcompression-level 6 <root.tar
}

# Neither boot loader shows a menu or a prompt.
make_boot_partition() {
  mkdir boot/EFI/debian
  cat >boot/EFI/debian/grub.cfg <<GRUB
linux /vmlinuz $kernel_options
initrd /initrd.img
boot
halt
GRUB
  cat >boot/syslinux.cfg <<SYSLINUX
NOESCAPE 1
ALLOWOPTIONS 0
IMPLICIT 0
DEFAULT infinity
LABEL infinity
  LINUX /vmlinuz
  INITRD /initrd.img
  APPEND $kernel_options
SYSLINUX
  mkfs.vfat -C -F 32 -n BOOT boot.fat $((boot_mib * 1024)) >/dev/null
  mcopy -i boot.fat -s boot/* ::
  syslinux --install boot.fat
}

make_settings_partition() {
  mkfs.vfat -C -F 16 -n INFINITY settings.fat $((settings_mib * 1024)) >/dev/null
  # Older versions of Notepad need carriage returns.
  sed 's/$/\r/' "$here/stick/infinity.txt" >infinity.txt
  mcopy -i settings.fat infinity.txt ::
}

# write_at MIB FILE: copies FILE to this offset in the image.
write_at() { dd if="$2" of=stick.img bs=1M seek="$1" conv=notrunc,sparse status=none; }

make_image() {
  local boot_start=$((1 + settings_mib))
  local root_start=$((boot_start + boot_mib))
  local root_mib=$(($(stat -c %s root.squashfs) / 1024 / 1024 + 1))
  truncate -s $((root_start + root_mib + 1))M stick.img
  # Older versions of Windows show only the first partition of a stick. Windows also moves the backup
  # table to the end of the stick, and then expects the usual first-lba.
  sfdisk --quiet stick.img <<TABLE
label: gpt
first-lba: 34
name=infinity-settings, start=1MiB, size=${settings_mib}MiB, type=$basic_data_type
name=infinity-boot, start=${boot_start}MiB, size=${boot_mib}MiB, type=uefi, attrs=LegacyBIOSBootable
name=infinity-root, start=${root_start}MiB, size=${root_mib}MiB, type=linux, uuid=$root_uuid
TABLE
  write_at 0 /usr/lib/syslinux/mbr/gptmbr.bin
  write_at 1 settings.fat
  write_at "$boot_start" boot.fat
  write_at "$root_start" root.squashfs
}

work=$(mktemp -d -p "$out")
trap 'rm -rf "$work"' EXIT
cd "$work"

echo "building the stick (a few minutes)" >&2
make_root
make_boot_partition
make_settings_partition
make_image
mv stick.img "$out/infinity-stick.img"
echo "$out/infinity-stick.img"
