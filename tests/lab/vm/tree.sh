#!/usr/bin/env bash
# Usage: tree.sh RELEASE
#
# Prints the path of a root directory with that Debian release and everything in packages.txt, and
# creates it if necessary.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")"
release=$1 dir=${XDG_CACHE_HOME:-$HOME/.cache}/infinity
tree=$dir/tree-$release

# Packages create users, so an ordinary user needs a namespace with subordinate UIDs.
as_root=()
[ "$(id -u)" = 0 ] || as_root=(unshare --user --map-root-user --map-auto)

mkdir -p "$dir"
exec 9>"$tree.lock"
flock 9
if [ ! -d "$tree" ]; then
  echo "installing Debian $release in $dir (first use only, a few minutes)" >&2
  "${as_root[@]}" rm -rf "$tree.new"
  mkdir "$tree.new"
  mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io "$release" - |
    "${as_root[@]}" tar -x -C "$tree.new" --exclude='./dev/*'
  # Save space when "dev setup" installs packages below. The portable archive needs the licenses.
  "${as_root[@]}" tee "$tree.new/etc/apt/apt.conf.d/infinity" <<<'APT::Keep-Downloaded-Packages "false";' >/dev/null
  printf '%s\n' path-exclude=/usr/share/{doc,man,locale}/\* 'path-include=/usr/share/doc/*/copyright' |
    "${as_root[@]}" tee "$tree.new/etc/dpkg/dpkg.cfg.d/infinity" >/dev/null
  mv "$tree.new" "$tree"
fi
"${as_root[@]}" ./enter.sh "$tree" ../../../dev setup >&2
printf '%s\n' "$tree"
