#!/usr/bin/env python3
"""Compares the CPU time of job arrays on four slots with GNU parallel, and measures how well an
array fills its slots and what a very large one costs to submit.

CPU time is that of the whole machine, so that it includes all nodes, their sandboxes and the
kernel's threads. Nothing else may run."""

import os
import pathlib
import re
import sys
import tempfile
import time

import references
import rows
from lab_grid import SUBMITTER, LabGrid, machine_seconds, run

N_TRIVIAL = 5000
N_FILES = 2000
FILE_BYTES = 20_000
N_SLEEPS = 400
N_LARGE = 100_000
CLEANUP_S = 1  # hosts remove a job's files after it has ended
PARALLEL = "parallel --will-cite --jobs 4 --joblog log"


def shell(folder, line, lab=None):
    """Runs a command line, on the submitter if there is a lab."""
    script = f'cd "$0"; {line}'
    if lab:
        return lab.on(SUBMITTER, "sh", "-ec", f"PATH=$PATH:${{1%/*}}; {script}", str(folder), lab.infinity)
    return run(["sh", "-ec", script, str(folder)])


def cpu_seconds(directory, line, n_files, lab=None):
    """Runs `line` in a new folder, where it must copy `n_files` new files from in/ to out/."""
    folder = pathlib.Path(tempfile.mkdtemp(dir=directory))
    shell(folder, "mkdir in out")
    for i in range(n_files):
        # A file that happened to start with "#!" would be withheld as a script.
        (folder / "in" / str(i)).write_bytes(b"x" + os.urandom(FILE_BYTES - 1))
    before = machine_seconds()
    shell(folder, line, lab)
    time.sleep(CLEANUP_S)
    used = machine_seconds() - before
    shell(folder, "diff -r in out")
    return used


def start_grid(options, n_slots):
    return LabGrid(options.build_dir, 1 + n_slots // 2, policy=["--slots", "2"])


def send_software(lab, program):
    """The reference has its programs installed too."""
    shell(lab.directory, f"infinity run --array 1-8 {program} --version", lab)


def against_parallel(options, what, limit, n_tasks, program, ours, reference, n_files=0):
    pairs = []
    for _ in range(options.rounds):
        with start_grid(options, 4) as lab:
            send_software(lab, program)
            own = cpu_seconds(lab.directory, ours, n_files, lab)
        # The lab has stopped, so that its idle nodes do not count for the reference.
        with tempfile.TemporaryDirectory(prefix="infinity-bench-") as directory:
            pairs.append((cpu_seconds(directory, reference, n_files) * 1000 / n_tasks, own * 1000 / n_tasks))
    theirs, own, ratio = rows.medians(pairs)
    their_runs, own_runs = zip(*pairs)
    return rows.Row(f"CPU time per task, {n_tasks:,} {what}; parallel --joblog", "ms", own, theirs, ratio, limit,
                    own_runs, their_runs)


def wall_seconds(lab, line):
    began = time.monotonic()
    shell(lab.directory, line, lab)
    return time.monotonic() - began


def slot_use(options):
    with start_grid(options, 8) as lab:
        send_software(lab, "sleep")
        pathlib.Path(lab.directory, "seconds").write_text("1\n" * N_SLEEPS, "ascii")
        shares = [100 * N_SLEEPS / 8 / wall_seconds(lab, "infinity run --each-line seconds sleep {}")
                  for _ in range(options.rounds)]
    return rows.Row(f"slot time used by {N_SLEEPS} tasks of 1 s on 8 slots", "%", min(shares), None, None, ">= 80", shares)


def memory_mib(lab, key):
    status = pathlib.Path(f"/proc/{lab.daemon_pid(SUBMITTER)}/status").read_text("ascii")
    return int(re.search(rf"{key}:\s*(\d+)", status)[1]) / 1024


def large_array(options):
    times, sizes = [], []
    for _ in range(options.rounds):
        with start_grid(options, 4) as lab:
            idle = memory_mib(lab, "VmRSS")
            times.append(wall_seconds(lab, f"infinity submit --array 1-{N_LARGE} true"))
            shell(lab.directory, "infinity job wait true-1", lab)
            sizes.append(memory_mib(lab, "VmHWM") - idle)
    yield rows.Row(f"submitting {N_LARGE:,} tasks", "s", max(times), None, None, "<= 2", times)
    yield rows.Row("extra peak memory of infinityd until they are done", "MiB", max(sizes), None, None, "<= 64", sizes)


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install GNU parallel if it is missing")
    options = parser.parse_args()
    references.require(options.install, "parallel")
    return rows.finish([
        against_parallel(options, "times true", "<= 0.6", N_TRIVIAL, "true",
                         f"infinity run --array 1-{N_TRIVIAL} true {{}}", f"seq {N_TRIVIAL} | {PARALLEL} true {{}}"),
        against_parallel(options, "times cp of 20 kB", "<= 1.5", N_FILES, "cp",
                         "infinity run --each 'in/*' cp {} out/{/}", f"{PARALLEL} cp {{}} out/{{/}} ::: in/*", N_FILES),
        slot_use(options), *large_array(options)], options.json)


if __name__ == "__main__":
    sys.exit(main())
