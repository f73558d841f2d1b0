#!/usr/bin/env bash
# test-refused.sh REFUSE-NAMESPACES INFINITY: where namespaces are refused, ./dev and a lab say so, and name the same way out.
set -euo pipefail
refuse=$1 infinity=$2

if remedy=$("$refuse" "$(dirname "$0")/../../lab/vm/namespaces.sh"); then
  echo "namespaces.sh found namespaces where there are none"
  exit 1
fi
if message=$("$refuse" "$infinity" lab start --name "refused-$$" --hosts 1 2>&1); then
  echo "a lab started without namespaces"
  exit 1
fi
[[ $message == *"this machine does not let users make namespaces"* && $message == *"$remedy" ]] || {
  printf 'the lab says: %s\n./dev says: %s\n' "$message" "$remedy"
  exit 1
}
