#!/usr/bin/env bash
# Functions that boot a VM, shared by machine.sh and here.sh.

vm_dir=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

# vm_prepare [COMMAND…]: creates $work, which holds the VM's boot scripts and command and is mounted
# at /run/vm.
vm_prepare() {
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  chmod 755 "$work"
  cp "$vm_dir"/inside/* "$work"
  realpath "$vm_dir/../../.." >"$work/tree"
  pwd >"$work/directory"
  [ $# -eq 0 ] || printf '%q ' "$@" >"$work/command"
  if [ -t 0 ] && [ -t 1 ]; then touch "$work/interactive"; fi
}

# vm_run MEGABYTES ARGUMENT…: boots user-mode Linux with extra arguments, waits until it powers off,
# and returns the status in $work/status. In the VM, /dev/ttyS0 is the caller's terminal. Without a
# terminal, /dev/ttyS0 is stdout and /dev/ttyS1 is stderr.
vm_run() {
  local megabytes=$1 core free kernel preload=()
  shift
  # The VM's memory is a file. Put it in /dev/shm unless that is too small, as in containers.
  free=$(df --output=avail --block-size=1M /dev/shm 2>/dev/null | tail -n 1)
  export TMPDIR=/tmp
  [ "${free:-0}" -le "$megabytes" ] || TMPDIR=/dev/shm

  # The VM has one CPU, and each of its system calls switches between two host processes, which is
  # several times faster on a single core. Use the core that this shell runs on, which is known to
  # be allowed.
  core=$(sed 's/.*) //' "/proc/$BASHPID/stat" | cut -d ' ' -f 37)

  if grep -qw amx_tile /proc/cpuinfo; then
    cc -O2 -shared -fPIC -Wl,-z,now -o "$work/xstate.so" "$vm_dir/xstate.c"
    preload=(env "LD_PRELOAD=$work/xstate.so")
  fi

  kernel=(taskset --cpu-list "$core" setpriv --pdeathsig TERM "${preload[@]}" linux.uml "mem=${megabytes}M" "uml_dir=$work/" rw quiet con=null "con0=null,fd:3" "$@")
  if [ -e "$work/interactive" ]; then
    # User-mode Linux changes the terminal settings, so give it a separate terminal.
    SHELL=/bin/sh script --quiet --command "${kernel[*]@Q} ssl0=fd:0,fd:1 3>'$work/console'" /dev/null || true
  else
    # User-mode Linux does not wait when a pipe is full, and the caller's pipes may be shared, so
    # give it separate ones.
    "${kernel[@]}" "ssl0=null,fd:4" "ssl1=null,fd:5" \
      3>"$work/console" 4> >(exec cat) 5> >(exec cat >&2) </dev/null >/dev/null 2>&1 || true
  fi
  vm_get_status
}

# Returns the status of the command in a VM that has powered off.
vm_get_status() {
  if [ ! -s "$work/status" ]; then
    echo "the virtual machine exited unexpectedly; last output:" >&2
    grep -v "\[<" "$work/console" | tail -n 20 >&2
    return 1
  fi
  return "$(cat "$work/status")"
}
