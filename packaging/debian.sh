#!/usr/bin/env bash
# Usage: debian.sh DIR
#
# Builds packages for the running Debian or Ubuntu release in DIR, including uncommitted changes.
# See docs/internals/packaging.md.
set -euo pipefail
out=$(realpath "$1")
cd "$(dirname "$0")/.."
# shellcheck source=/dev/null
. /etc/os-release

# Only a clean, tagged commit gets the plain version. Other builds get a suffix that sorts before
# it.
version=$(sed -n "s/^  version: '\(.*\)',$/\1/p" meson.build)
summary="Release $version; see CHANGELOG.md."
changed_s=$(git log -1 --format=%ct)
[ -z "$(git status --porcelain)" ] || changed_s=$(date +%s)
if [ -z "$(git tag --points-at HEAD "v$version")" ] || [ -n "$(git status --porcelain)" ]; then
  version+=~$(date --utc --date="@$changed_s" +%Y%m%d.%H%M%S)
  summary="Development snapshot of commit $(git rev-parse --short HEAD)."
fi

# Build in a copy, to keep debian/ and the build products out of the working tree.
source=$out/source
rm -rf "$source"
mkdir -p "$source"
git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - 2>/dev/null | tar -x -C "$source"
packaging/commit.sh >"$source/packaging/commit"
cp -r "$source/packaging/debian" "$source/debian"
cat >"$source/debian/changelog" <<CHANGELOG
infinity ($version+$ID$VERSION_ID) unstable; urgency=medium

  * $summary

 -- $(sed -n 's/^Maintainer: //p' packaging/debian/control)  $(date --utc --rfc-email --date="@$changed_s")
CHANGELOG

echo "building the packages (several minutes); see $out/build.log for progress" >&2
rm -f "$out"/*.{deb,buildinfo,changes}
[ ! -d /usr/lib/ccache ] || PATH=/usr/lib/ccache:$PATH
export CCACHE_BASEDIR=$source CCACHE_NOHASHDIR=1
# The packages are stripped, so debug information would only slow down the build.
export DEB_CFLAGS_APPEND=-g0
(cd "$source" && DEB_BUILD_OPTIONS="noautodbgsym nocheck" dpkg-buildpackage --build=binary --no-sign --ignore-builtin-builddeps) \
  >"$out/build.log" 2>&1 || {
  tail -n 40 "$out/build.log" >&2
  echo "cannot build the packages; see $out/build.log" >&2
  exit 1
}
rm -rf "$source"
ls "$out"/*.deb
