#!/bin/sh
# Runs in the stick's root while it is built. Leaves the files of the boot partition in /tmp/boot.
set -eu

# systemd-resolved comes last, because it replaces the resolv.conf that downloads need.
apt-get install -y -qq --no-install-recommends /tmp/infinity.deb systemd-resolved >/dev/null
mkdir -p /var/lib/infinity

systemctl --quiet enable infinity infinity-screen systemd-networkd systemd-resolved systemd-timesyncd
# Nothing offers a login or a shell.
systemctl --quiet mask getty.target getty@.service serial-getty@.service console-getty.service \
  debug-shell.service emergency.service rescue.service
# Nothing sleeps, uses swap, maintains disks, or clears the firmware's crash logs.
systemctl --quiet mask sleep.target swap.target timers.target e2scrub_reap.service systemd-pstore.service

# With an empty file, systemd makes a new machine ID at each boot, so copies don't share one.
: >/etc/machine-id
ln -sf /etc/machine-id /var/lib/dbus/machine-id
echo infinity >/etc/hostname
ln -s /run/infinity-stick /etc/infinity
ln -sf /run/systemd/resolve/resolv.conf /etc/resolv.conf

mkdir -p /tmp/boot/EFI/BOOT
mv /boot/vmlinuz-* /tmp/boot/vmlinuz
mv /boot/initrd.img-* /tmp/boot/initrd.img
cp /usr/lib/shim/shimx64.efi.signed /tmp/boot/EFI/BOOT/BOOTX64.EFI
cp /usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed /tmp/boot/EFI/BOOT/grubx64.efi
rm -rf /usr/lib/grub /usr/lib/shim /var/log/journal
