#!/usr/bin/env bash
# Usage: run.sh [BUILD]
#
# Boots Debian's kernel and systemd in QEMU, with NVIDIA's driver and two dead cards, and runs
# checks.py there. The VM sees this machine's files, and its changes are discarded.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
build=$(realpath "${1:-$here/../../../build}")
packaging=$here/../../../packaging/debian
PATH=$PATH:/usr/sbin
timeout_s=1800

for program in qemu-system-x86_64 busybox depmod strace make /lib/systemd/systemd "$build/grid/infinity-gpu-test"; do
  command -v "$program" >/dev/null || {
    echo "cannot find $program; see $here/README.md" >&2
    exit 2
  }
done
driver=$("$here/driver.sh")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

mkdir -p initrd/{host,driver,changes,root}
cp "$(command -v busybox)" initrd
cat >initrd/gpu-checks.service <<UNIT
[Unit]
Wants=systemd-journald.service
After=systemd-journald.service
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
ExecStart=/usr/bin/python3 -u /opt/checks.py
StandardOutput=tty
TTYPath=/dev/ttyS1
UNIT
echo '#!/busybox sh' >initrd/init
modprobe --dirname "$driver/root/usr" --set-version "$(ls "$driver/root/usr/lib/modules")" --show-depends --all \
  virtio_pci 9pnet_virtio 9p overlay fuse tcp_diag unix_diag | awk '$1 == "insmod" && !seen[$2]++ {print $2}' |
  while read -r module; do
    cp "$module" initrd
    echo "/busybox insmod /${module##*/}"
  done >>initrd/init
# Only the units that the checks ask for may start, so this machine's own are removed.
cat >>initrd/init <<SH
set -e
/busybox mount -t 9p -o trans=virtio,cache=loose,msize=512000,ro host /host
/busybox mount -t 9p -o trans=virtio,cache=loose,msize=512000,ro driver /driver
/busybox mount -t tmpfs -o mode=755 changes /changes
/busybox mkdir /changes/upper /changes/work
/busybox mount -t overlay -o lowerdir=/driver:/host,upperdir=/changes/upper,workdir=/changes/work root /root
/busybox mount -t devtmpfs dev /root/dev
cd /root
/busybox rm -rf etc/fstab etc/infinity var/lib/infinity etc/systemd/system usr/lib/systemd/system-generators \
  usr/lib/systemd/system/sysinit.target.wants .dockerenv
/busybox mkdir -p etc/systemd/system opt/build usr/libexec/infinity
/busybox mount -o bind /host${build@Q} opt/build
/busybox mount -t tmpfs tmp tmp
/busybox ln -sf /opt/build/daemon/infinityd /opt/build/cli/infinity usr/bin
/busybox cp /host${here@Q}/checks.py /host${packaging@Q}/infinity.sysusers opt
/busybox cp /host${packaging@Q}/infinity-first-start /host${packaging@Q}/infinity-prepare-gpus usr/libexec/infinity
/busybox cp /host${packaging@Q}/infinity.service /gpu-checks.service etc/systemd/system
exec /busybox switch_root /root /lib/systemd/systemd --unit=gpu-checks.service
SH
chmod +x initrd/init
(cd initrd && find . | busybox cpio -o -H newc 2>/dev/null) >initrd.cpio

# QEMU has no option for the PCI id of its VGA card, so a copy gets that of a GTX 1080.
LC_ALL=C sed 's/\x34\x12\x11\x11/\xde\x10\x80\x1b/' "$(command -v qemu-system-x86_64)" >qemu
chmod +x qemu
QEMU_MODULE_DIR=/usr/lib/x86_64-linux-gnu/qemu timeout --foreground "$timeout_s" \
  ./qemu -L /usr/share/qemu -L /usr/share/seabios -accel tcg -cpu Nehalem -m 3G -nodefaults -display none -no-reboot \
  -device VGA,addr=3,romfile= -device VGA,addr=4,romfile= -kernel "$driver"/boot/vmlinuz-* -initrd initrd.cpio \
  -append 'console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests printk.devkmsg=on log_buf_len=8M' \
  -virtfs local,path=/,mount_tag=host,security_model=none,multidevs=remap,readonly=on \
  -virtfs "local,path=$driver/root,mount_tag=driver,security_model=none,readonly=on" \
  -serial file:console -serial stdio </dev/null | tee results

# The plan comes last, so it shows that all checks have run.
if ! grep -q '^1\.\.' results; then
  cat console >&2
  exit 1
fi
! grep -q '^not ok' results
