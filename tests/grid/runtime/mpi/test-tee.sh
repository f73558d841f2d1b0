#!/usr/bin/env bash
# Usage: test-tee.sh INFINITY-TEE
#
# A failing rank's last output must be written before infinity-tee exits, because mpiexec may stop
# reading then. The copying is a race, so the rank runs many times.
set -euo pipefail

sandbox=(bwrap --ro-bind /usr /usr --symlink usr/bin /bin --symlink usr/lib /lib
  --symlink usr/lib64 /lib64 --dir /tmp --dir /infinity --ro-bind "$1" /infinity/tee)
if ! "${sandbox[@]}" true; then
  echo "needs user namespaces"
  exit 77
fi
# shellcheck disable=SC2016 # the inner shell expands these
"${sandbox[@]}" sh -c '
  : >/infinity/log
  for run in $(seq 30); do
    /infinity/tee sh -c "echo first; echo last >&2; exit 3" >/tmp/out 2>"/tmp/error$run"
    [ $? = 3 ] && [ -s "/tmp/error$run" ] || { echo "run $run lost its output"; exit 1; }
  done'
