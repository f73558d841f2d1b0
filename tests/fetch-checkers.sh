#!/usr/bin/env bash
# usage: fetch-checkers.sh DIR
#
# Downloads third-party programs into DIR that tests use to validate our output formats. They are
# not in packages.txt, because promtool's package starts a server on Debian 12. A test is skipped
# if its checker is missing.
set -uo pipefail
mkdir -p "$1" && cd "$1" || exit

fetch_promtool() {
  local package=prometheus
  ! apt-cache show promtool 2>/dev/null | grep '^Package' >/dev/null || package=promtool
  apt-get download -qq "$package" &&
    dpkg-deb --fsys-tarfile "$package"_*.deb | tar -x --strip-components 3 ./usr/bin/promtool &&
    rm "$package"_*.deb
}

[ -x promtool ] || fetch_promtool || echo "cannot download promtool; its test will be skipped" >&2
