#!/bin/bash
# usage: test-kernel-tls.sh BUILD
#
# Tests encrypted direct sockets in a virtual machine, whose kernel has the tls module.
# shellcheck disable=SC2317 # check and wait_for call them
set -u
here=$(dirname "$(readlink -f "$0")")
build=$1

PATH=$build/cli:$build/daemon:$PATH
# shellcheck source=checks.sh
. "$here/checks.sh"
enter_vm "$build"

on() { infinity lab exec "$1" -- "${@:2}" </dev/null; }

# runs_on PATH COMMAND…: runs a job on both hosts, and checks the network path of its ranks.
runs_on() {
  on oak infinity run --quiet --no-software --host oak,elm --name "job$n" "${@:2}" >&2 &&
    prints "Network: +$1" on oak infinity job show "job$n"
}

# Prints how many of the packets at elm contained the ranks' payload.
tap='
import socket
tap = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
print("ready", flush=True)
n_plain = 0
while b"end of capture" not in (packet := tap.recv(70000)):
    n_plain += b"plaintext" * 2 in packet
print(n_plain)'

# taps PATTERN PATH OPTION…: runs socket-calls.py, and checks the count of readable packets.
taps() {
  local status
  on elm python3 -c "$tap" >"/tmp/tap$n" &
  wait_for 60 grep ready "/tmp/tap$n" && runs_on "${@:2}" "$here/../grid/runtime/sandbox/socket-calls.py"
  status=$?
  on oak bash -c 'echo end of capture >/dev/udp/elm/9'
  wait $! && grep -qxE "$1" "/tmp/tap$n" && return "$status"
}

lacks_module() { on oak infinity status --json | list_missing | grep -qx kernel-tls; }
notices_module() { sudo modprobe tls && ! lacks_module; }

echo 1..6
cd / || exit
{
  sudo modprobe -a bridge veth
  infinity lab start --hosts 2 --share "$here/.."
  on oak infinity grid create test
  on elm infinity grid join "$(on oak infinity grid invite | head -n 1)" </dev/null
} >&2
hello=$build/tests/grid/runtime/sandbox/mpi-hello
check "the status has the module as missing" lacks_module
check "without it, connections are forwarded" runs_on forwarded "$hello"
check "a running node notices the module" notices_module
check "MPI uses encrypted direct sockets" runs_on "direct sockets, encrypted" "$hello"
check "a tap finds no plaintext" taps 0 "direct sockets, encrypted"
check "it does with --unencrypted" taps '[1-9][0-9]*' "direct sockets, unencrypted" --unencrypted
