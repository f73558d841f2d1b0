#!/bin/bash
# What the tests that run in a machine share.

n=0
# check NAME COMMAND…: one line of the report.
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

# wait_for SECONDS COMMAND…: until it succeeds.
wait_for() {
  local end=$((SECONDS + $1))
  shift
  until "$@" >/dev/null 2>&1; do
    [ "$SECONDS" -lt "$end" ] || return 1
    sleep 0.2
  done
}
