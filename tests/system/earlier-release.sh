#!/usr/bin/env bash
# earlier-release.sh TEST: runs it with INFINITY_EARLIER_ROOT, a build tree of an earlier release of Infinity, made from
# this clone's history and kept in the build tree. Skips where the history is missing.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
# the first that says which protocols it speaks
release=$(git -C "$here" log --diff-filter=A --format=%H -- :/common/inf-protocols.c 2>/dev/null | tail -n 1) || true

root=$INFINITY_TEST_ROOT/earlier-release
if [ ! -e "$root/built" ]; then
  if ! git -C "$here" cat-file -e "$release^" 2>/dev/null; then
    echo "1..0 # SKIP this clone has no history to build an earlier release from"
    exit 0
  fi
  rm -rf "$root"
  mkdir -p "$root/source"
  git -C "$(git -C "$here" rev-parse --show-toplevel)" archive "$release" | tar -x -C "$root/source"
  {
    meson setup "$root/build" "$root/source" -Dapps=disabled -Dtests=false -Dbuildtype=plain
    ninja -C "$root/build"
  } >&2
  touch "$root/built"
fi
INFINITY_EARLIER_ROOT=$root/build exec "$1"
