#!/usr/bin/env python3
"""Compares how fast a job's standard output reaches a pipe through `infinity run` and through
mpiexec. The rank runs on another host. The time of a run without output is subtracted. Also
measures the latency of a single line."""

import os
import statistics
import subprocess
import sys
import time

import rows
from lab_grid import SUBMITTER, LabGrid
from plain_mpi import remote_shell, write_agent

SIZE_BYTES = 100_000_000
LINE_BYTES = (8, 80)
N_TIMED_LINES = 20


def seconds(command, size_bytes):
    """Returns the wall time of a command that must print `size_bytes`."""
    began = time.monotonic()
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, bufsize=0) as process:
        received = sum(map(len, iter(lambda: process.stdout.read(1 << 20), b"")))
    if process.returncode != 0 or received != size_bytes:
        sys.exit(f"{' '.join(command)}: exit status {process.returncode} after {received} bytes")
    return time.monotonic() - began


def throughput(launcher, line_bytes):
    """Returns MB/s."""
    def printing(size_bytes):
        script = f"yes {'x' * (line_bytes - 1)} | head -c {size_bytes}"
        return seconds([*launcher, "/bin/sh", "-c", script], size_bytes)

    return SIZE_BYTES / 1e6 / (printing(SIZE_BYTES) - printing(0))


def latencies_ms(launcher):
    """Returns the delay of each of a few lines. All hosts of a lab have the same clock."""
    # infinityd reports new output at most every 100 ms, so the lines are further apart.
    script = f"LC_ALL=C; for _ in $(seq {N_TIMED_LINES}); do sleep 0.137; echo $EPOCHREALTIME; done"
    with subprocess.Popen([*launcher, "/bin/bash", "-c", script], stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        delays = [(time.time() - float(line)) * 1000 for line in process.stdout]
    if process.returncode != 0 or len(delays) != N_TIMED_LINES:
        sys.exit(f"{' '.join(launcher)}: exit status {process.returncode} after {len(delays)} lines")
    return delays


def main():
    options = rows.arguments(__doc__)
    table = []
    with LabGrid(options.build_dir, n_hosts=2) as lab:
        as_root = ["--allow-run-as-root"] if os.geteuid() == 0 else []
        # With a spare slot, the job runs under mpiexec too.
        infinity = [*lab.enter(SUBMITTER), lab.infinity, "run", "--nodes", "1", "-n", "1", "--slots", "2", "--"]
        mpiexec = [*lab.enter(SUBMITTER, "--net", "--uts"), "mpiexec", *as_root,
                   *remote_shell(write_agent(lab)), "--host", lab.hosts[1], "-np", "1"]
        for launcher in (infinity, mpiexec):
            seconds([*launcher, "/bin/sh", "-c", "yes | head -c 2"], 2)
        for line_bytes in LINE_BYTES:
            ours, plain, ratio = rows.measure_in_turn(
                options.rounds, lambda: throughput(infinity, line_bytes),
                lambda: throughput(mpiexec, line_bytes))
            table.append(rows.Row(f"100 MB of output in lines of {line_bytes} bytes; mpiexec",
                                  "MB/s", ours, plain, 1 / ratio, ">= 0.7"))
        ours, plain = latencies_ms(infinity), latencies_ms(mpiexec)
        table.append(rows.Row("latency of a line; mpiexec", "ms", statistics.median(ours),
                              statistics.median(plain), None, "<= 20", ours, plain))
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
