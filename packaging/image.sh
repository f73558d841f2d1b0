#!/usr/bin/env bash
# Usage: image.sh DIR
#
# Builds DIR/infinity-image.tar from the package that debian.sh left in DIR, without a container
# engine. The archive has the OCI image layout, plus the manifest.json that Docker before version 25
# needs.
set -euo pipefail
out=$(realpath "$1")
here=$(dirname "$(readlink -f "$0")")
package=$(echo "$out"/infinity_*.deb)
# shellcheck source=/dev/null
. /etc/os-release

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p blobs/sha256

digest() { sha256sum "$1" | cut -d ' ' -f 1; }

# add_blob FILE TYPE: adds FILE to the image and prints the fields of its descriptor.
add_blob() {
  ln "$1" "blobs/sha256/$(digest "$1")"
  printf '"mediaType": "application/vnd.oci.image.%s", "digest": "sha256:%s", "size": %d' \
    "$2" "$(digest "$1")" "$(stat -c %s "$1")"
}

echo "building the image (a minute or two)" >&2
# The UID is fixed, so that a volume keeps its owner when the image is updated.
# shellcheck disable=SC2016 # mmdebstrap gives its hooks the tree as $1
mmdebstrap --quiet --variant=apt --include=ca-certificates,systemd-standalone-sysusers,tini \
  --dpkgopt=force-unsafe-io --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/man/*/*' \
  --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-include=/usr/share/doc/*/copyright' \
  --customize-hook="upload ${package@Q} /tmp/infinity.deb" \
  --customize-hook="upload ${here@Q}/container-start /usr/bin/container-start" \
  --customize-hook='chroot "$1" sh -ec "
    echo u infinity 7848 - /var/lib/infinity | systemd-sysusers -
    env -u APT_CONFIG -u TMPDIR apt-get install -y -qq --no-install-recommends /tmp/infinity.deb >/dev/null
    install -d -o infinity -g infinity -m 700 /var/lib/infinity
    chmod 755 /usr/bin/container-start
    rm -f /tmp/infinity.deb /etc/hostname /etc/resolv.conf"' \
  "$VERSION_CODENAME" - >layer
gzip --keep --no-name layer

cat >config <<JSON
{
  "architecture": "$(dpkg-deb --field "$package" Architecture)", "os": "linux", "created": "$(date --utc +%FT%TZ)",
  "config": {
    "User": "7848:7848",
    "Env": ["PATH=/usr/bin", "LANG=C.UTF-8", "INFINITY_HOME=/var/lib/infinity"],
    "Entrypoint": ["tini", "--"], "Cmd": ["container-start"], "WorkingDir": "/tmp",
    "ExposedPorts": {"7848/tcp": {}, "7848/udp": {}},
    "Volumes": {"/var/lib/infinity": {}},
    "Labels": {"org.opencontainers.image.version": "$(dpkg-deb --field "$package" Version)"}
  },
  "rootfs": {"type": "layers", "diff_ids": ["sha256:$(digest layer)"]}
}
JSON
cat >manifest <<JSON
{"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
 "config": {$(add_blob config config.v1+json)}, "layers": [{$(add_blob layer.gz layer.v1.tar+gzip)}]}
JSON
cat >index.json <<JSON
{"schemaVersion": 2, "manifests": [{$(add_blob manifest manifest.v1+json), "annotations":
 {"org.opencontainers.image.ref.name": "localhost/infinity:latest", "io.containerd.image.name": "localhost/infinity:latest"}}]}
JSON
cat >manifest.json <<JSON
[{"Config": "blobs/sha256/$(digest config)", "Layers": ["blobs/sha256/$(digest layer.gz)"],
  "RepoTags": ["localhost/infinity:latest"]}]
JSON
echo '{"imageLayoutVersion": "1.0.0"}' >oci-layout
tar -c --owner=0 --group=0 -f "$out/infinity-image.tar" oci-layout index.json manifest.json blobs
echo "$out/infinity-image.tar"
