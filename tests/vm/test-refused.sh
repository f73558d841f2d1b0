#!/usr/bin/env bash
# usage: test-refused.sh REFUSE-NAMESPACES INFINITY
#
# Checks that ./dev and the lab both detect refused namespaces and suggest the same fix.
set -euo pipefail
refuse=$1 infinity=$2

if remedy=$("$refuse" "$(dirname "$0")/../lab/vm/namespaces.sh"); then
  echo "namespaces.sh found namespaces where there are none"
  exit 1
fi
if message=$("$refuse" "$infinity" lab start --name "refused-$$" --hosts 1 2>&1); then
  echo "a lab started without namespaces"
  exit 1
fi
[[ $message == *"does not allow unprivileged user namespaces"* && $message == *"$remedy" ]] || {
  printf 'the lab says: %s\n./dev says: %s\n' "$message" "$remedy"
  exit 1
}
