#!/usr/bin/env bash
# Usage: install.sh ARCHIVE
#
# Installs the portable archive in ~/.local, in the same way as infinity-deploy does elsewhere.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
top=$work/infinity
tar -x -f "$1" -C "$work"
tar -c -f - -C "$top" . | sh "$top/libexec/infinity/target.sh" install "$(<"$top/BUILD-ID")"

bin=$HOME/.local/bin
echo "Installed in $HOME/.local/lib/infinity." >&2
if [[ :$PATH: != *":$bin:"* ]]; then
  echo "$bin is not in PATH. Log in again, or run: export PATH=\"\$HOME/.local/bin:\$PATH\"" >&2
elif [ ! "$(command -v infinity)" -ef "$bin/infinity" ]; then
  echo "$(command -v infinity) comes first in PATH, so 'infinity' does not run this installation." >&2
fi
