#!/usr/bin/env bash
# fetch-checkers.sh DIR: puts programs of others into DIR that tests hold our formats against. They aren't in packages.txt:
# promtool's package starts a server on Debian 12, and warcio is npm's. A test says so when it has to do without one.
set -uo pipefail
mkdir -p "$1" && cd "$1" || exit

fetch_promtool() {
  local package=prometheus
  ! apt-cache show promtool 2>/dev/null | grep '^Package' >/dev/null || package=promtool
  apt-get download -qq "$package" &&
    dpkg-deb --fsys-tarfile "$package"_*.deb | tar -x --strip-components 3 ./usr/bin/promtool &&
    rm "$package"_*.deb
}

fetch_warcio() {
  command -v npm >/dev/null &&
    npm install --silent --ignore-scripts --no-audit --fetch-retries 0 --prefix . warcio@2.4.11 &&
    ln -sf node_modules/.bin/warcio warcio
}

[ -x promtool ] || fetch_promtool || echo "promtool can't be fetched; its test is skipped" >&2
[ -x warcio ] || fetch_warcio || echo "warcio can't be fetched, which takes npm; its test is skipped" >&2
