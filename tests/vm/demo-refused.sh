#!/usr/bin/env bash
# Runs the demo with namespaces refused, as in a container. It must detect that, fall back to
# user-mode Linux, and produce the same verified results.
set -euo pipefail
cd "$(dirname "$0")/../.."

out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT
./dev build
"${INFINITY_BUILD_DIR:-build}/tests/vm/refuse-namespaces" ./dev demo --out "$out" 2>&1 | tee "$out/log"
grep -q 'so the demo runs in user-mode Linux' "$out/log"
python3 - "$out/report.json" <<'PY'
import json, sys
with open(sys.argv[1], encoding="utf-8") as file:
    jobs = json.load(file)["jobs"]
sys.exit([job["task"] for job in jobs if job["checked"]] != ["taskadd", "taskmult"])
PY
