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

# prints PATTERN COMMAND…: succeeds if the output of COMMAND matches PATTERN.
prints() { [[ $("${@:2}" 2>&1) =~ $1 ]]; }

# enter_vm ARGUMENT…: unless this is a virtual machine, boots one and restarts the test in it.
enter_vm() {
  local program script
  [ ! -d /run/vm ] || return 0
  for program in linux.uml mmdebstrap genext2fs; do
    command -v "$program" >/dev/null || {
      echo "1..0 # SKIP $program is not installed"
      exit 0
    }
  done
  script=$(readlink -f "$0")
  exec "${script%/*}/../lab/vm/machine.sh" "$script" "$@"
}

# has_freezer_state PROGRAM 0|1: checks whether the control group of PROGRAM is frozen.
has_freezer_state() {
  grep -qx "frozen $2" "/sys/fs/cgroup$(cut -d: -f3 "/proc/$(pgrep -x "$1")/cgroup")/cgroup.events"
}

# Reads the output of `infinity status --json`, and prints the name of each missing capability.
list_missing() {
  python3 -c 'import json, sys
for capability in json.load(sys.stdin)["capabilities"]:
    if not capability["available"]:
        print(capability["name"])'
}
