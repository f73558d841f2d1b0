#!/usr/bin/env bash
# enter.sh TREE COMMAND…: runs it with the system of TREE, another Debian's files, in place of this machine's. All else is this
# machine's: kernel, processes, network, homes, the clone, the caller's rights.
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
# Who isn't root is somebody of this machine's; root may be about to install packages, which want users of the tree's own.
[ "$(id -u)" = 0 ] || ours+=(/etc/passwd /etc/group)
for path in "${ours[@]}"; do binds+=(--dev-bind-try "$path" "$path"); done
exec bwrap --die-with-parent "${binds[@]}" --dev-bind "$PWD" "$PWD" -- "$@"
