#!/usr/bin/env bash
# Usage: emulate.sh COMMAND…
#
# Runs COMMAND as root in QEMU, under Debian's kernel with its tls module, on this machine's files,
# with the caller's file permissions.
#
# The VM is for measurements. Its clock counts instructions, one per nanosecond, so it shows neither
# the load of this machine nor how slowly QEMU emulates some of them, such as those for AES.
set -euo pipefail
# shellcheck source=kernel.sh
. "$(dirname "$(readlink -f "$0")")/kernel.sh"
PATH=$PATH:/usr/sbin
# The VM cannot load modules on demand. boot-here adds those of the lab.
modules=(virtio_pci 9pnet_virtio 9p aesni_intel tls tcp_diag unix_diag overlay)

# unpack_kernel PACKAGE DIR: downloads a kernel into DIR, without installing it.
unpack_kernel() {
  local new=$2.new
  echo "downloading $1 into $2 (first use only)" >&2
  rm -rf "$new"
  mkdir -p "$new"
  (cd "$new" && apt-get download -qq "$1")
  dpkg-deb --extract "$new"/*.deb "$new"
  rm "$new"/*.deb
  [ -e "$new/lib" ] || ln -s usr/lib "$new/lib"
  depmod --basedir "$new" "$(ls "$new/lib/modules")"
  mv "$new" "$2"
}

# Writes an initial file system that mounts this machine's files and starts boot-here.
write_initrd() {
  local root=$work/initrd module
  mkdir -p "$root/host"
  cp "$(command -v busybox)" "$root"
  echo '#!/busybox sh' >"$root/init"
  modprobe --dirname "$kernel_dir" --set-version "$(ls "$kernel_dir/lib/modules")" --show-depends --all \
    "${modules[@]}" | awk '$1 == "insmod" && !seen[$2]++ {print $2}' |
    while read -r module; do
      cp "$module" "$root"
      echo "/busybox insmod /${module##*/}"
    done >>"$root/init"
  cat >>"$root/init" <<SH
/busybox mount -t 9p -o trans=virtio,cache=loose,msize=512000 host /host
/busybox mount -t devtmpfs dev /host/dev
exec /busybox switch_root /host ${work@Q}/boot-here
SH
  chmod +x "$root/init"
  (cd "$root" && find . | busybox cpio -o -H newc 2>/dev/null) >"$work/initrd.cpio"
}

package=$(LC_ALL=C apt-cache depends linux-image-amd64 | awk '$1 == "Depends:" {print $2; exit}')
kernel_dir=${XDG_CACHE_HOME:-$HOME/.cache}/infinity/${package:?apt has no package linux-image-amd64}
[ -d "$kernel_dir" ] || unpack_kernel "$package" "$kernel_dir"

vm_prepare "$@"
ln -s "$kernel_dir/lib/modules" "$work/modules"
rm -f "$work/interactive"
write_initrd
# QEMU counts the instructions of all CPUs on one clock, so there is only one. With ERMS, the kernel
# would copy memory with an instruction that counts once for each byte.
setpriv --pdeathsig TERM qemu-system-x86_64 -nodefaults -display none -no-reboot -m 3G \
  -icount shift=0,sleep=off -cpu Haswell-v4,-erms,check=off \
  -kernel "$kernel_dir"/boot/vmlinuz-* -initrd "$work/initrd.cpio" -append 'console=ttyS2 quiet panic=-1 cryptomgr.notests' \
  -virtfs local,path=/,mount_tag=host,security_model=none,multidevs=remap \
  -serial file:>(exec cat) -serial file:>(exec cat >&2) -serial "file:$work/console" </dev/null
vm_get_status
