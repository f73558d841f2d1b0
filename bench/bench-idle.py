#!/usr/bin/env python3
"""Measures the memory and CPU use of an idle infinityd in a grid of five nodes."""

import sys
import time

import rows
from lab_grid import LabGrid, core_seconds

SETTLE_S = 5
WINDOW_S = 30


def resident_mib(pid):
    with open(f"/proc/{pid}/status", encoding="utf-8") as file:
        for line in file:
            if line.startswith("VmRSS:"):
                return int(line.split()[1]) / 1024
    return 0


def measure(lab, settle_s, window_s):
    pids = {host: lab.daemon_pid(host) for host in lab.hosts}
    time.sleep(settle_s)
    began = time.monotonic()
    before = {host: core_seconds(pid) for host, pid in pids.items()}
    time.sleep(window_s)
    took = time.monotonic() - began
    return {host: (resident_mib(pid), 100 * (core_seconds(pid) - before[host]) / took)
            for host, pid in pids.items()}


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--settle", type=float, default=SETTLE_S, help="seconds to wait before measuring (default: 5)")
    parser.add_argument("--window", type=float, default=WINDOW_S, help="seconds to measure for (default: 30)")
    options = parser.parse_args()
    with LabGrid(options.build_dir) as lab:
        found = measure(lab, options.settle, options.window)
    for host, (mib, percent) in found.items():
        print(f"{host}: {mib:.1f} MiB, {percent:.3f} % of a core", file=sys.stderr)
    n = len(found)
    table = [
        rows.Row(f"idle infinityd, resident memory, maximum of {n} nodes", "MiB",
                 max(mib for mib, _ in found.values()), None, None, "<= 25"),
        rows.Row(f"idle infinityd, CPU use, maximum of {n} nodes", "% of a core",
                 max(percent for _, percent in found.values()), None, None, "<= 0.5"),
    ]
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
