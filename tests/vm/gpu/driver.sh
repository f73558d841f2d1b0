#!/usr/bin/env bash
# Usage: driver.sh
#
# Prints a directory with Debian's kernel in boot/, and in root/ the files that a machine with
# NVIDIA's driver has. The first call downloads them and builds the modules. Nothing is installed.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
PATH=$PATH:/usr/sbin
# shellcheck source=/dev/null
release=$(. /etc/os-release && echo "$VERSION_CODENAME")
cache=${XDG_CACHE_HOME:-$HOME/.cache}/infinity/nvidia-$release-$(md5sum <"$here/dead-cards.c" | cut -c 1-8)
work=$cache.new
driver_packages=(libcuda1 libnvidia-ml1 libnvidia-ptxjitcompiler1 nvidia-kernel-support nvidia-modprobe nvidia-smi)
# The machine's own sources may lack non-free, and stay as they are.
apt_options=(-qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=/dev/null
  -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o "APT::Sandbox::User=$(id -un)")

# dependencies PACKAGE PATTERN
dependencies() { LC_ALL=C apt-cache "${apt_options[@]}" depends "$1" | sed -n "s/^ *Depends: \($2.*\)/\1/p"; }

# unpack DIR PACKAGE…
unpack() {
  local file
  apt-get "${apt_options[@]}" download "${@:2}"
  for file in *.deb; do
    dpkg-deb --extract "$file" "$1"
    rm "$file"
  done
}

download() {
  local keyring=/usr/share/keyrings/debian-archive-keyring.gpg
  cat >sources.list <<LIST
deb [signed-by=$keyring] http://deb.debian.org/debian $release main contrib non-free
deb [signed-by=$keyring] http://deb.debian.org/debian-security $release-security main contrib non-free
LIST
  apt-get "${apt_options[@]}" update
  version=$(dependencies linux-image-amd64 linux-image-)
  version=${version#linux-image-}
  unpack kernel "linux-image-$version"
  unpack root "${driver_packages[@]}"
  unpack source nvidia-kernel-dkms "linux-headers-$version" \
    "$(dependencies "linux-headers-$version" linux-headers-)" "$(dependencies "linux-headers-$version" linux-kbuild-)"
}

build_modules() {
  local headers=$work/source/usr/src/linux-headers-$version
  local options=(-j "$(nproc)" CONFIG_DEBUG_INFO_BTF_MODULES= KCFLAGS=-g0)
  sed -i "s| /usr/src| $work/source/usr/src|" "$headers/Makefile"
  nice make -C source/usr/src/nvidia-current-* "${options[@]}" modules KERNEL_UNAME="$version" \
    SYSSRC="${headers%-amd64}-common" SYSOUT="$headers" NV_KERNEL_MODULES='nvidia nvidia-uvm'
  mkdir dead-cards
  cp "$here/dead-cards.c" dead-cards
  echo 'obj-m := dead-cards.o' >dead-cards/Kbuild
  nice make -C "$headers" "${options[@]}" M="$work/dead-cards" modules
}

# Does what DKMS and update-alternatives would do, with Debian's names.
install_driver() {
  local modules=root/usr/lib/modules/$version/updates libraries=root/usr/lib/x86_64-linux-gnu
  mv kernel/boot .
  mv "$(find kernel -type d -path '*/lib/modules')" root/usr/lib
  install -D dead-cards/dead-cards.ko "$modules/dead-cards.ko"
  cp source/usr/src/nvidia-current-*/nvidia.ko "$modules/nvidia-current.ko"
  cp source/usr/src/nvidia-current-*/nvidia-uvm.ko "$modules/nvidia-current-uvm.ko"
  depmod --basedir root/usr "$version"
  install -D -m 644 root/etc/nvidia/current/nvidia-modprobe.conf root/etc/modprobe.d/nvidia.conf
  ln -sr "$libraries"/nvidia/current/*.so.1 "$libraries"
  ln -sr root/usr/lib/nvidia/current/nvidia-smi root/usr/bin
}

if [ ! -d "$cache" ]; then
  echo "building NVIDIA's driver in $cache (first use only); the log is $work/log" >&2
  rm -rf "$work"
  mkdir -p "$work/lists/partial"
  cd "$work"
  download >&2
  build_modules >log 2>&1
  install_driver
  rm -rf kernel source dead-cards lists ./*.bin
  mv "$work" "$cache"
fi
echo "$cache"
