#!/usr/bin/env python3
"""Measures how much CPU time a job takes from the owner of a busy machine. The owner runs one
busy program per core, with and without a job on two hosts that share those cores."""

import contextlib
import os
import subprocess
import sys
import time

import rows
from lab_grid import SUBMITTER, LabGrid

STARTUP_S = 30
SETTLE_S = 3
WINDOW_S = 10
BUSY = "while True: pass"


def cpu_s(process):
    """Uses schedstat, because /proc/PID/stat has only 10 ms resolution."""
    with open(f"/proc/{process.pid}/schedstat", encoding="utf-8") as file:
        return int(file.read().split()[0]) / 1e9


@contextlib.contextmanager
def owner_programs():
    """Starts each program in its own session, as a desktop or terminal does."""
    programs = [subprocess.Popen([sys.executable, "-c", BUSY], start_new_session=True)
                for _ in range(os.cpu_count())]
    try:
        yield programs
    finally:
        for program in programs:
            program.kill()
            program.wait()


def share(programs):
    """Returns the programs' share of all cores."""
    time.sleep(SETTLE_S)
    began, before = time.monotonic(), sum(map(cpu_s, programs))
    time.sleep(WINDOW_S)
    return (sum(map(cpu_s, programs)) - before) / (time.monotonic() - began) / os.cpu_count()


@contextlib.contextmanager
def job(lab, program, kind):
    process = subprocess.Popen(lab.command(SUBMITTER, lab.infinity, "run", "--quiet", "--nodes", "2",
                                           "--no-project", program, kind),
                               stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    try:
        if process.stdout.readline().strip() != "busy":
            sys.exit("the job did not start")
        yield
    finally:
        process.terminate()
        process.wait(STARTUP_S)


def lost_percent(lab, program, kind):
    """Returns the percentage of CPU time that the owner's programs lose to the job."""
    with job(lab, program, kind):
        with owner_programs() as programs:
            beside = share(programs)
    with owner_programs() as programs:
        without = share(programs)
    return 100 * (1 - beside / without)


def main():
    options = rows.arguments(__doc__)
    program = os.path.join(os.path.abspath(options.build_dir), "tests", "bench", "busy-ranks")
    table = []
    with LabGrid(options.build_dir, n_hosts=3) as lab:
        for kind, what, limit in (("compute", "computes", "<= 5"), ("stream", "streams between its ranks", "<= 10")):
            runs = [lost_percent(lab, program, kind) for _ in range(options.rounds)]
            table.append(rows.Row(f"CPU time that a busy owner loses to a job that {what}", "%", max(runs),
                                  None, None, limit, ours_runs=runs))
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
