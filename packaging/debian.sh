#!/usr/bin/env bash
# debian.sh DIR: makes packages of this tree in DIR, for the Debian or Ubuntu that this is. What is not yet committed goes in
# too. docs/packaging.md says what is in them.
set -euo pipefail
out=$(realpath "$1")
cd "$(dirname "$0")/.."
# shellcheck source=/dev/null
. /etc/os-release

# A release has its tag. Everything else is on its way to the version that meson.build names, and comes before it.
version=$(sed -n "s/^  version: '\(.*\)',$/\1/p" meson.build)
what="Release $version; CHANGELOG.md says what is new."
changed_s=$(git log -1 --format=%ct)
[ -z "$(git status --porcelain)" ] || changed_s=$(date +%s)
if [ -z "$(git tag --points-at HEAD "v$version")" ] || [ -n "$(git status --porcelain)" ]; then
  version+=~$(date --utc --date="@$changed_s" +%Y%m%d.%H%M%S)
  what="Made from commit $(git rev-parse --short HEAD), before the release."
fi

# A copy, so that debian/ and what the build leaves stay out of the clone.
source=$out/source
rm -rf "$source"
mkdir -p "$source"
git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - 2>/dev/null | tar -x -C "$source"
cp -r "$source/packaging/debian" "$source/debian"
cat >"$source/debian/changelog" <<CHANGELOG
infinity ($version+$ID$VERSION_ID) unstable; urgency=medium

  * $what

 -- $(sed -n 's/^Maintainer: //p' packaging/debian/control)  $(date --utc --rfc-email --date="@$changed_s")
CHANGELOG

echo "building the packages, which takes minutes; $out/build.log shows the progress" >&2
rm -f "$out"/*.{deb,buildinfo,changes}
[ ! -d /usr/lib/ccache ] || PATH=/usr/lib/ccache:$PATH
export CCACHE_BASEDIR=$source CCACHE_NOHASHDIR=1
# The packages are stripped, so debugging information would only cost time.
export DEB_CFLAGS_APPEND=-g0
(cd "$source" && DEB_BUILD_OPTIONS="noautodbgsym nocheck" dpkg-buildpackage --build=binary --no-sign --ignore-builtin-builddeps) \
  >"$out/build.log" 2>&1 || {
  tail -n 40 "$out/build.log" >&2
  echo "the packages could not be built; $out/build.log has all of it" >&2
  exit 1
}
rm -rf "$source"
ls "$out"/*.deb
