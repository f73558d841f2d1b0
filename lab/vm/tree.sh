#!/usr/bin/env bash
# tree.sh RELEASE: prints the path of a directory with the files of that Debian and all that packages.txt names, and makes
# it first where there is none.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")"
release=$1 dir=${XDG_CACHE_HOME:-$HOME/.cache}/infinity
tree=$dir/tree-$release

# Packages want users of their own. Who isn't root gets some in a namespace.
as_root=()
[ "$(id -u)" = 0 ] || as_root=(unshare --user --map-root-user --map-auto)

mkdir -p "$dir"
exec 9>"$tree.lock"
flock 9
if [ ! -d "$tree" ]; then
  echo "making a Debian ($release) in $dir, once: some minutes" >&2
  "${as_root[@]}" rm -rf "$tree.new"
  mkdir "$tree.new"
  mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io "$release" - |
    "${as_root[@]}" tar -x -C "$tree.new" --exclude='./dev/*'
  # for the packages that are still to come
  "${as_root[@]}" tee "$tree.new/etc/apt/apt.conf.d/infinity" <<<'APT::Keep-Downloaded-Packages "false";' >/dev/null
  printf 'path-exclude=/usr/share/%s/*\n' doc man locale |
    "${as_root[@]}" tee "$tree.new/etc/dpkg/dpkg.cfg.d/infinity" >/dev/null
  mv "$tree.new" "$tree"
fi
"${as_root[@]}" ./enter.sh "$tree" ../../dev setup >&2
printf '%s\n' "$tree"
