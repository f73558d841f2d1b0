#!/usr/bin/env bash
# The tutorial starts with `./dev run infinity`, which must not need more than `./dev demo` does.
# Runs a copy of ./dev with fake build tools.
set -euo pipefail
root=$(realpath "$(dirname "$0")/../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
unset INFINITY_BUILD_DIR
cp "$root/dev" .
printf '# building\ngcc\n# running jobs\nbubblewrap\n# web interface tests\nchromium\n' >packages.txt
mkdir bin build
cat >bin/fake <<'EOF'
#!/bin/sh
echo "${0##*/}" "$@" >>calls
[ "${0##*/}" != dpkg-query ] || printf '%s installed\n' gcc bubblewrap chromium
EOF
chmod +x bin/fake
for name in meson ninja dpkg-query; do ln -s fake "bin/$name"; done
cp bin/fake build/infinity
cp bin/fake build/infinity-client
PATH=$work/bin:$PATH

./dev run infinity status
cat calls
grep -qx 'infinity status' calls
grep -qx 'ninja .* --quiet demo' calls
if grep -q chromium calls; then exit 1; fi

./dev run infinity-client
grep -qx 'ninja .* --quiet all' calls
