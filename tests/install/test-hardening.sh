#!/usr/bin/env bash
# usage: test-hardening.sh yes|no PROGRAM…
#
# Checks that each program is position independent and has a stack protector and full RELRO. With
# "yes", also checks for FORTIFY, which needs an optimized build.
set -u
is_fortified=$1
shift
status=0

require() {
  grep -qE "$2" <<<"$elf" && return
  echo "$program lacks $1" >&2
  status=1
}

for program in "$@"; do
  elf=$(readelf --wide --program-headers --dynamic --dyn-syms "$program") || exit
  require 'position independence' 'FLAGS_1.* PIE'
  require 'a stack protector' '__stack_chk_fail'
  require 'RELRO' 'GNU_RELRO'
  require 'immediate binding' 'BIND_NOW|FLAGS_1.* NOW'
  [ "$is_fortified" = no ] || require FORTIFY ' __[a-z]+_chk(@|$)'
done
exit "$status"
