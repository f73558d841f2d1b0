#!/usr/bin/env python3
"""Compares the processor time of a workflow's steps on four 2-slot hosts with that of Slurm's jobs
on one 8-slot node. It counts the whole machine, including the workflow's start and end."""

import os
import sys
import tempfile

import rows
import slurm
from lab_grid import SUBMITTER, LabGrid, machine_seconds

N_STEPS = 200
SUBMIT = f"for i in $(seq {N_STEPS}); do sbatch --wrap true; done"
WORKFLOW = f"\"$0\" run -q -n 8 --workflow sh -ec '{SUBMIT}'"
CLUSTER = f'{SUBMIT}; while [ "$(squeue --noheader)" ]; do sleep 2; done'


def measure_ms(lab, line):
    folder = tempfile.mkdtemp(dir=lab.directory)
    before = machine_seconds()
    lab.on(SUBMITTER, "sh", "-ec", f'cd "$1"; {line}', lab.infinity, folder)
    used = machine_seconds() - before
    if len(os.listdir(folder)) != N_STEPS:
        sys.exit(f"not every step wrote its output file: {line}")
    return used * 1000 / N_STEPS


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install Slurm if it is missing")
    options = parser.parse_args()
    slurm.ensure(options.install)
    with LabGrid(options.build_dir, policy=["--slots", "2"]) as lab:
        measure_ms(lab, WORKFLOW)  # sends the software
        own = [measure_ms(lab, WORKFLOW) for _ in range(options.rounds)]
        # Slurm waits between jobs, and the idle nodes' time must not count against it.
        for host in lab.hosts:
            lab.on(host, lab.infinity, "daemon", "stop")
        setting = f"export SLURM_CONF={slurm.start(lab, SUBMITTER, 8)}"
        reference = [measure_ms(lab, f"{setting}; {CLUSTER}") for _ in range(options.rounds)]
    theirs, ours, ratio = rows.medians(list(zip(reference, own)))
    return rows.finish([rows.Row("CPU time for sbatch --wrap true; Slurm", "ms", ours, theirs, ratio, "<= 1", own, reference)],
                       options.json)


if __name__ == "__main__":
    sys.exit(main())
