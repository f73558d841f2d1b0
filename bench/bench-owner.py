#!/usr/bin/env python3
"""What a job takes from the owner of a busy machine: as many busy programs of the owner's as there are cores, without and
beside a job on two hosts that share these cores."""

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


def processor_s(process):
    """In nanosecond steps: /proc/PID/stat counts in 10 ms."""
    with open(f"/proc/{process.pid}/schedstat", encoding="utf-8") as file:
        return int(file.read().split()[0]) / 1e9


@contextlib.contextmanager
def owner_programs():
    """Each is a session of its own, as what a desktop or a terminal starts is."""
    programs = [subprocess.Popen([sys.executable, "-c", BUSY], start_new_session=True)
                for _ in range(os.cpu_count())]
    try:
        yield programs
    finally:
        for program in programs:
            program.kill()
            program.wait()


def share(programs):
    """What the programs got of all processors."""
    time.sleep(SETTLE_S)
    began, before = time.monotonic(), sum(map(processor_s, programs))
    time.sleep(WINDOW_S)
    return (sum(map(processor_s, programs)) - before) / (time.monotonic() - began) / os.cpu_count()


@contextlib.contextmanager
def job(lab, program, kind):
    process = subprocess.Popen(lab.command(SUBMITTER, lab.infinity, "run", "--quiet", "--nodes", "2", program, kind),
                               stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    try:
        if process.stdout.readline().strip() != "busy":
            sys.exit("the job did not start")
        yield
    finally:
        process.terminate()
        process.wait(STARTUP_S)


def lost_percent(lab, program, kind):
    """Without, beside, and without again, so that what else the machine does counts on neither side."""
    with job(lab, program, kind):
        with owner_programs() as programs:
            beside = share(programs)
    with owner_programs() as programs:
        without = share(programs)
    return 100 * (1 - beside / without)


def main():
    options = rows.arguments(__doc__)
    program = os.path.join(os.path.abspath(options.build_dir), "bench", "busy-ranks")
    table = []
    with LabGrid(options.build_dir, n_hosts=3) as lab:
        for kind, what, limit in (("compute", "computes", "<= 5"), ("stream", "streams between its ranks", "<= 10")):
            runs = [lost_percent(lab, program, kind) for _ in range(options.rounds)]
            table.append(rows.Row(f"taken from a busy owner by a job that {what}", "%", max(runs),
                                  None, None, limit, ours_runs=runs))
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
