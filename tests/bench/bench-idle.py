#!/usr/bin/env python3
"""Measures the memory, CPU use, threads, descriptors and wakeups of an idle infinityd, and the
memory that it keeps after large jobs."""

import os
import sys
import time

import large_jobs
import rows
from lab_grid import LabGrid, core_seconds

SAMPLE_INTERVAL_S = 0.5  # shorter than the life of a link's thread
MAX_KEPT_MIB = 100
TRIM_TIMEOUT_S = 60
FIGURES = [("resident memory", "MiB", "<= 35"), ("CPU use", "% of a core", "<= 1"),
           ("threads", "threads", "<= 16"), ("descriptors", "descriptors", "<= 100"),
           ("wakeups", "per second", "<= 20")]


def read_status(task, field):
    """Returns 0 if the thread has exited."""
    try:
        with open(f"/proc/{task}/status", encoding="utf-8") as file:
            return next(int(line.split()[1]) for line in file if line.startswith(field + ":"))
    except OSError:
        return 0


class Daemon:
    """The resources that one process has used since this object was created."""

    def __init__(self, pid):
        self.pid = pid
        self.wakeups = {}
        self.n_threads = self.n_descriptors = 0
        self.sample()
        self.earlier_wakeups = sum(self.wakeups.values())
        self.earlier_core_s = core_seconds(pid)
        self.began = time.monotonic()

    def sample(self):
        threads = os.listdir(f"/proc/{self.pid}/task")
        self.n_threads = max(self.n_threads, len(threads))
        self.n_descriptors = max(self.n_descriptors, len(os.listdir(f"/proc/{self.pid}/fd")))
        for thread in threads:
            if count := read_status(f"{self.pid}/task/{thread}", "voluntary_ctxt_switches"):
                self.wakeups[thread] = count

    def figures(self):
        """Returns the values of FIGURES."""
        took = time.monotonic() - self.began
        return (read_status(self.pid, "VmRSS") / 1024,
                100 * (core_seconds(self.pid) - self.earlier_core_s) / took,
                self.n_threads, self.n_descriptors,
                (sum(self.wakeups.values()) - self.earlier_wakeups) / took)


def measure(lab, window_s):
    daemons = {host: Daemon(lab.daemon_pid(host)) for host in lab.hosts}
    deadline = time.monotonic() + window_s
    while time.monotonic() < deadline:
        time.sleep(SAMPLE_INTERVAL_S)
        for daemon in daemons.values():
            daemon.sample()
    return {host: daemon.figures() for host, daemon in daemons.items()}


def kept_memory_rows(options):
    with large_jobs.start_node(options.build_dir) as node:
        node.add_finished_array("sweep", 1_000_000)
        pid = node.find_daemon()
        node.write_outputs("first", options.outputs)
        node.write_outputs("second", options.outputs)
        node.run("results", "second-1", "--verify")
        node.run("job", "tasks", "sweep-1", "--csv")
        time.sleep(TRIM_TIMEOUT_S)
        kept_mib = large_jobs.read_memory_mib(pid, "VmRSS")
        print(f"peak memory: {large_jobs.read_memory_mib(pid, 'VmHWM'):.0f} MiB, kept: {kept_mib:.0f} MiB",
              file=sys.stderr)
    return [rows.Row(f"resident memory a minute after two jobs with {options.outputs} outputs and a table of "
                     "a million tasks", "MiB", kept_mib, None, None, f"<= {MAX_KEPT_MIB}")]


def grid_rows(options):
    with LabGrid(options.build_dir, options.nodes) as lab:
        time.sleep(options.settle)
        found = measure(lab, options.window)
    for host, values in found.items():
        print(f"{host}:", ", ".join(f"{name} {value:.3g}" for (name, _, _), value in zip(FIGURES, values)),
              file=sys.stderr)
    return [rows.Row(f"idle infinityd, {name}, maximum of {len(found)} nodes", unit, max(values),
                     None, None, target)
            for (name, unit, target), values in zip(FIGURES, zip(*found.values()))]


def main():
    parts = {"grid": grid_rows, "jobs": kept_memory_rows}
    parser = rows.parser(__doc__)
    parser.add_argument("--nodes", type=int, default=40, help="size of the grid (default: 40)")
    parser.add_argument("--settle", type=float, default=160, help="seconds to wait for idle links to close (default: 160)")
    parser.add_argument("--window", type=float, default=30, help="seconds to measure for (default: 30)")
    parser.add_argument("--outputs", type=int, default=50_000, help="files of each large job (default: 50000)")
    parser.add_argument("--only", choices=parts, help="measure only this part")
    options = parser.parse_args()
    chosen = [parts[options.only]] if options.only else parts.values()
    return rows.finish([row for part in chosen for row in part(options)], options.json)


if __name__ == "__main__":
    sys.exit(main())
