#!/usr/bin/env bash
# Usage: enter.sh TREE COMMAND…
#
# Runs COMMAND with /usr, /etc and /var from TREE, the files of another Debian release. The kernel,
# processes, network, home directories, permissions and /usr/local are unchanged.
set -euo pipefail
tree=$1
shift

binds=(--dev-bind "$tree/usr" /usr --dev-bind "$tree/etc" /etc --dev-bind "$tree/var" /var)
for path in "$tree"/{bin,sbin,lib*}; do binds+=(--symlink "usr/${path##*/}" "/${path##*/}"); done
for path in /*; do
  case $path in
    /usr | /etc | /var | /bin | /sbin | /lib* | /boot) ;;
    *) [ ! -d "$path" ] || binds+=(--dev-bind "$path" "$path") ;;
  esac
done
ours=(/var/tmp /etc/hosts /etc/resolv.conf)
# An ordinary user must exist in the tree. Root keeps the tree's files, because packages add users.
[ "$(id -u)" = 0 ] || ours+=(/etc/passwd /etc/group)
for path in "${ours[@]}"; do binds+=(--dev-bind-try "$path" "$path"); done
# The compiler is newer than either release's.
binds+=(--ro-bind /usr/local /usr/local)
exec bwrap --die-with-parent "${binds[@]}" --dev-bind "$PWD" "$PWD" -- "$@"
