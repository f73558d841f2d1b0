# shellcheck shell=bash
# The functions that the cases in growth_cases.py use. bench-growth.py sets N, INFINITY and SHARED.

set -o pipefail
export PATH=/usr/bin:/usr/sbin LC_ALL=C.UTF-8 PYTHONDONTWRITEBYTECODE=1
TIMEFORMAT='%3U %3S'
TIMEOUT_S=50
bench_dir=${BASH_SOURCE[0]%/*}
mkdir -p "$SHARED/work"
cd "$SHARED/work" || exit

# Runs the command, and appends its peak memory and its processor time to the report.
# shellcheck disable=SC2094 # both append
infinity() {
  local status=0
  { time /usr/bin/time -q -f %M -a -o "$SHARED/report" "$INFINITY" "$@" 2>&3 3>&- || status=$?; } 3>&2 2>>"$SHARED/report"
  return "$status"
}

# call INTERFACE.METHOD [ARGUMENT…]
call() {
  python3 "$bench_dir/growth_client.py" call "$@"
}

# copy_jobs COUNT: fills the stopped node's database with copies of its only job.
copy_jobs() {
  python3 "$bench_dir/growth_client.py" copy_jobs "$1"
}

# Call this before http, and again after infinityd has restarted.
sign_in() {
  "$INFINITY" web address >~/address
  echo "Authorization: Bearer $("$INFINITY" web token)" >~/authorization
}

# http METHOD PATH [CURL-OPTION…]
http() {
  local address
  address=$(<~/address)
  curl -sS --fail-with-body --globoff --noproxy '*' -H @"$HOME/authorization" -X "$1" "${address%/}$2" "${@:3}"
}

# post PATH JSON: JSON can be @FILE.
post() {
  http POST "$1" -H 'Content-Type: application/json' --data-binary "$2"
}

# await SHELL-LINE: polls until the line succeeds.
await() {
  until eval "$1" >/dev/null 2>&1; do
    if [ "$SECONDS" -ge "$TIMEOUT_S" ]; then
      echo "timed out: $1" >&2
      return 1
    fi
    sleep 0.1
  done
}

# in_background SHELL-LINE: the line continues after the case. It is not measured.
in_background() {
  PATH=${INFINITY%/*}:$PATH setsid -f bash -c "$1" </dev/null >/dev/null 2>&1
}

# make_files FOLDER COUNT [SUFFIX]: creates FOLDER/f00000 and so on, each with another content.
make_files() {
  mkdir -p "$1"
  seq -f "# $1 %.0f" "$2" | split -l 1 -a 5 -d --additional-suffix="${3:-}" - "$1/f"
}

# script FILE LINE
script() {
  printf '#!/bin/sh\n%s\n' "$2" >"$1"
  chmod +x "$1"
}

# Prints the hash of a file.
sha() {
  sha256sum "$1" | cut -c-64
}
