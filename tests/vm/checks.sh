#!/bin/bash
# Helpers for the tests that run in a virtual machine.

n=0
# check NAME COMMAND…: runs COMMAND and prints one TAP result.
check() {
  local name=$1
  n=$((n + 1))
  shift
  if "$@"; then
    echo "ok $n $name"
  else
    echo "not ok $n $name"
    journalctl --quiet --lines 20 | sed 's/^/# /'
  fi
}

# wait_for SECONDS COMMAND…: retries COMMAND until it succeeds or the timeout expires.
wait_for() {
  local end=$((SECONDS + $1))
  shift
  until "$@" >/dev/null 2>&1; do
    [ "$SECONDS" -lt "$end" ] || return 1
    sleep 0.2
  done
}
