#!/usr/bin/env python3
"""Compares short jobs on four 2-slot hosts with Slurm on one 8-slot node, and measures the
submitter's responsiveness while twenty jobs run."""

import json
import os
import statistics
import sys
import time

import rows
import slurm
from lab_grid import SUBMITTER, LabGrid, preload, run

N_JOBS = 40
N_CONCURRENT = 20
POLL_S = 0.1
# Commands are timed inside the host, to exclude the cost of entering it.
TIMED = ('set -e; cd /tmp; for _ in $(seq $0); do '
         'began=$EPOCHREALTIME; "$@" >/dev/null; echo $began $EPOCHREALTIME; done')


def milliseconds(lab, times, *command):
    """Runs the command `times` times and returns each duration."""
    lines = run([*lab.enter(SUBMITTER), "LC_ALL=C.UTF-8", "bash", "-c", TIMED, str(times), *command])
    return [(float(ended) - float(began)) * 1000 for began, ended in map(str.split, lines.splitlines())]


def on_submitter(lab, *command):
    return run([*lab.enter(SUBMITTER), *command])


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            sys.exit("timed out waiting for the jobs")
        time.sleep(POLL_S)


def count_active(lab):
    return json.loads(on_submitter(lab, lab.infinity, "status", "--json"))["jobs-active"]


def list_states(lab):
    return [job["state"] for job in json.loads(on_submitter(lab, lab.infinity, "jobs", "--all", "--json"))]


def measure_side(lab, submit, is_busy, run_true):
    began = time.monotonic()
    submitting = milliseconds(lab, N_JOBS, *submit)
    wait_until(lambda: not is_busy())
    took = time.monotonic() - began
    return took, statistics.median(submitting), statistics.median(milliseconds(lab, 5, *run_true))


def against_slurm(options):
    with LabGrid(options.build_dir) as lab:
        for host in lab.hosts[1:]:
            lab.on(host, lab.infinity, "host", "set", "--slots", "2")
        os.environ["SLURM_CONF"] = slurm.start(lab, SUBMITTER, 8)
        rounds = [(measure_side(lab, [lab.infinity, "submit", "/usr/bin/sleep", "1"], lambda: count_active(lab),
                                [lab.infinity, "run", "/usr/bin/true"]),
                   measure_side(lab, ["sbatch", "--wrap", "sleep 1"], lambda: on_submitter(lab, "squeue", "--noheader"),
                                ["srun", "/usr/bin/true"]))
                  for _ in range(options.rounds)]
        states = {*list_states(lab), *on_submitter(lab, "squeue", "--noheader", "--states=all", "--format=%T").split()}
        if states != {"done", "COMPLETED"}:
            sys.exit(f"not all jobs succeeded: {states}")
    claims = [(f"{N_JOBS} jobs of 1 s on 8 slots; Slurm", "s", "<= 0.7"), ("submitting a job; sbatch", "ms", "<= 10"),
              ("running /usr/bin/true; srun", "ms", "<= 3.5")]
    for i, (what, unit, limit) in enumerate(claims):
        theirs, ours, ratio = rows.medians([(reference[i], own[i]) for own, reference in rounds])
        yield rows.Row(what, unit, ours, theirs, ratio, limit, [own[i] for own, _ in rounds],
                       [reference[i] for _, reference in rounds])


def under_load(options):
    probe = os.path.join(os.path.abspath(options.build_dir), "tests", "bench", "stall-probe.so")
    with LabGrid(options.build_dir, N_CONCURRENT + 1) as lab:
        lab.on(SUBMITTER, lab.infinity, "daemon", "stop")
        lab.on(SUBMITTER, "env", *preload(probe), lab.infinity, "daemon", "start")
        for host in lab.hosts[2:]:
            on_submitter(lab, lab.infinity, "submit", "--host", host, "/usr/bin/sleep", "600")
        wait_until(lambda: set(list_states(lab)) == {"running"})
        on_submitter(lab, "truncate", "--no-create", "--size=0", "/tmp/stalls")
        on_submitter(lab, lab.infinity, "submit", "--host", lab.hosts[1], "/usr/bin/seq", "-f",
            "@infinity progress 0.5 line %.0f", "1000000")
        answers = milliseconds(lab, 10, lab.infinity, "status")
        while count_active(lab) == N_CONCURRENT:
            answers += milliseconds(lab, 10, lab.infinity, "status")
        stall = max(map(int, on_submitter(lab, "cat", "/tmp/stalls").split()), default=1000) / 1000
        if sorted(list_states(lab)) != ["done"] + ["running"] * (N_CONCURRENT - 1):
            sys.exit(f"not all jobs ran: {list_states(lab)}")
    yield rows.Row(f"infinity status; {N_CONCURRENT} jobs run, one prints a million lines", "ms", max(answers), None,
                   None, "<= 200", answers)
    yield rows.Row("longest main loop stall during those jobs", "ms", stall, None, None, "<= 100")


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install Slurm if it is missing")
    options = parser.parse_args()
    slurm.ensure(options.install)
    return rows.finish([*against_slurm(options), *under_load(options)], options.json)


if __name__ == "__main__":
    sys.exit(main())
