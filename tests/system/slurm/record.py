#!/usr/bin/env python3
"""Runs the cases that have no current answer on Debian's Slurm, and updates answers.json.

usage: record.py BUILD"""

import concurrent.futures
import json
import os
import pathlib
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))
import slurm
from lab_grid import SUBMITTER, Lab
from slurm_table import ANSWERS, N_SLOTS, NODES, read_answers, read_cases

# Ids get eight digits, like Infinity's. Jobs start at once, and the cluster has what the cases request.
SETTINGS = """FirstJobId=20000000
SchedulerParameters=batch_sched_delay=0,sched_min_interval=0,sched_interval=1
ReturnToService=2
MpiParams=ports=12000-12099
Licenses=solver:10
MailProg=/bin/true
"""
# Like `sbatch --wait`, which sleeps too long between its queries.
JOB = """id=$({variables} sbatch --parsable {arguments}) || exit 0
id=${{id%;*}}
while [ "$(squeue -h -j $id)" ]; do sleep .2; done
scontrol show job $id | sed -n 's/.* ExitCode=\\([0-9]*\\):\\([0-9]*\\).*/\\1 \\2/p' |
  while read -r status signal; do echo $((signal ? 128 + signal : status)); done | sort -n | tail -n 1"""
# A workflow's command is what a user runs on a login node. The next case needs an empty queue.
WORKFLOW = """{variables} ./job.sh >output 2>&1; echo $?
while [ "$(squeue -h)" ]; do sleep .1; done"""
TIMEOUT_S = 40


def record(lab, case, place, answers):
    folder = pathlib.Path(tempfile.mkdtemp(dir=lab.directory))
    case.write(folder)
    line = (WORKFLOW if place == "workflow" else JOB).format(variables=case.variables,
                                                             arguments=case.make_arguments(place))
    status = lab.on(SUBMITTER, "env", "-C", str(folder), "timeout", str(TIMEOUT_S), "bash", "-c", line).strip()
    answers[case.make_key(place)] = {"digest": case.make_digest(place), "answer": case.read_answer(folder, status)}
    print(case.make_key(place), flush=True)


def record_all(runs, answers):
    with Lab(sys.argv[1], 1 + len(NODES)) as lab:
        os.environ["SLURM_CONF"] = slurm.start(lab, SUBMITTER, N_SLOTS, NODES, SETTINGS, has_accounting=True)
        with concurrent.futures.ThreadPoolExecutor(N_SLOTS * len(NODES)) as pool:
            jobs = [pool.submit(record, lab, case, place, answers) for case, place in runs if place != "workflow"]
        for case, place in runs:
            if place == "workflow":
                record(lab, case, place, answers)
        for job in jobs:
            job.result()


def main():
    os.environ.update(PATH="/usr/bin:/usr/sbin", LC_ALL="C.UTF-8")
    slurm.ensure(may_install=False)
    answers = read_answers()
    runs = {case.make_key(place): (case, place) for case in read_cases() for place in case.places}
    try:
        record_all([run for key, run in runs.items() if key not in answers], answers)
    finally:
        lines = [f"{json.dumps(key)}: {json.dumps(answers[key], ensure_ascii=False)}" for key in runs if key in answers]
        ANSWERS.write_text("{\n" + ",\n".join(lines) + "\n}\n", encoding="utf-8")


if __name__ == "__main__":
    main()
