#!/usr/bin/env bash
# usage: test-advice.sh REFUSE-NAMESPACES INFINITY
#
# Simulates Ubuntu and a container that refuse namespaces, and checks that ./dev, the lab and the
# node each suggest the right fix.
set -euo pipefail
refuse=$(readlink -f "$1") infinity=$(readlink -f "$2")
probe=$(dirname "$(readlink -f "$0")")/../lab/vm/namespaces.sh

# with_file FILE COMMAND…: runs COMMAND with namespaces refused. FILE contains "1" and is the only
# clue to the cause.
with_file() {
  local mounts=() entry
  for entry in /*; do
    [[ ! -d $entry || $entry == /run || $entry == /proc ]] || mounts+=(--dev-bind "$entry" "$entry")
  done
  bwrap --unshare-user --unshare-pid --unshare-net --die-with-parent "${mounts[@]}" --proc /proc \
    --tmpfs /proc/sys/kernel --perms 0700 --dir /run/home --clearenv --setenv PATH "$PATH" \
    --setenv HOME /run/home --setenv XDG_RUNTIME_DIR /run/home \
    --ro-bind-data 3 "$1" "$refuse" "${@:2}" 2>&1 3<<<1 || true
}

# advises FILE ADVICE COMMAND…: fails unless COMMAND prints ADVICE.
advises() {
  local output
  output=$(with_file "$1" "${@:3}")
  [[ $output == *"$2"* ]] || {
    printf 'with %s, "%s" says: %s\n' "$1" "${*:3}" "$output"
    exit 1
  }
}

# all_advise FILE ADVICE: checks every command that should print ADVICE.
all_advise() {
  # shellcheck disable=SC2016 # for the inner shell
  local in_grid=(sh -c '"$0" grid create lab >/dev/null && "$0" "$@"' "$infinity")
  advises "$@" "$probe"
  advises "$@" "$infinity" lab start --hosts 1
  advises "$@" "${in_grid[@]}" status
  advises "$@" "${in_grid[@]}" host start
}

all_advise /proc/sys/kernel/apparmor_restrict_unprivileged_userns /allow-namespaces.sh
all_advise /.dockerenv "docker run --security-opt seccomp=unconfined --security-opt systempaths=unconfined"
