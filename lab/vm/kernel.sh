#!/usr/bin/env bash
# What machine.sh and here.sh have in common: user-mode Linux, a kernel that is an ordinary program.

vm_dir=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

# vm_prepare [COMMAND…]: makes the directory $work, which is /run/vm in the machine, with all that is told to it.
vm_prepare() {
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  chmod 755 "$work"
  cp "$vm_dir"/inside/* "$work"
  realpath "$vm_dir/../.." >"$work/tree"
  pwd >"$work/directory"
  [ $# -eq 0 ] || printf '%q ' "$@" >"$work/command"
  if [ -t 0 ] && [ -t 1 ]; then touch "$work/interactive"; fi
}

# vm_run MEGABYTES ARGUMENT…: boots with further ARGUMENTs on the kernel's command line, waits until the machine is switched
# off, and gives the status that it left in $work/status. In the machine, the caller's terminal is /dev/ttyS0; where
# there is none, /dev/ttyS0 takes output and /dev/ttyS1 errors.
vm_run() {
  local megabytes=$1 core free kernel
  shift
  # The memory is a file, best in memory itself; but containers have a tiny /dev/shm.
  free=$(df --output=avail --block-size=1M /dev/shm 2>/dev/null | tail -n 1)
  export TMPDIR=/tmp
  [ "${free:-0}" -le "$megabytes" ] || TMPDIR=/dev/shm

  # It has one processor anyway, and each system call in it is a switch between two processes here: on one core that
  # is several times as fast. Any will do, and this shell's is one that it may use.
  core=$(sed 's/.*) //' "/proc/$BASHPID/stat" | cut -d ' ' -f 37)

  kernel=(taskset --cpu-list "$core" setpriv --pdeathsig TERM linux.uml "mem=${megabytes}M" "uml_dir=$work/" rw quiet con=null "con0=null,fd:3" "$@")
  if [ -e "$work/interactive" ]; then
    # The kernel changes how the terminal works; so it gets one of its own.
    SHELL=/bin/sh script --quiet --command "${kernel[*]@Q} ssl0=fd:0,fd:1 3>'$work/console'" /dev/null || true
  else
    # It doesn't wait for the slow reader of a pipe, and others may share this one; so it gets pipes of its own.
    "${kernel[@]}" "ssl0=null,fd:4" "ssl1=null,fd:5" \
      3>"$work/console" 4> >(exec cat) 5> >(exec cat >&2) </dev/null >/dev/null 2>&1 || true
  fi
  if [ ! -s "$work/status" ]; then
    echo "user-mode Linux ended early; its last words:" >&2
    grep -v "\[<" "$work/console" | tail -n 20 >&2
    return 1
  fi
  return "$(cat "$work/status")"
}
