#!/usr/bin/env python3
"""Uses the features together, with the daemon's real timeouts. A laptop deploys three hosts, runs a launcher
that reads from /scratch, and is switched off. A host then dies, and an owner returns. In the morning, the
files and the table must equal those of a local run.

usage: test-night.py BUILD-DIR"""

import json
import os
import sys

sys.dont_write_bytecode = True
from ssh_lab import SshLab, can_run

import dht_grid
import terminal
from array_grid import add_scratch, await_value, expect
from dht_grid import poll
from lab_grid import HOME

HOSTS = ["elm", "ash", "fir"]
N_TASKS = 12
FILES = {
    "launch.sh": """#!/bin/bash
set -e
mkdir -p out
sum=$(sbatch --parsable sum.sh)
sweep=$(sbatch --parsable --array=1-12 sweep.sh)
sbatch --dependency=afterok:$sum:$sweep analyze.sh
""",
    "sum.sh": """#!/bin/bash
#SBATCH --job-name=sum --nodes=2 --ntasks=2 --time=10
sleep ${WORK_S:-20}
srun ./sum /scratch/survey/values.txt >out/sum.txt
cat out/sum.txt
""",
    "sweep.sh": """#!/bin/bash
#SBATCH --job-name=sweep --time=5
sleep ${WORK_S:-15}
mean=$(awk -v k=$SLURM_ARRAY_TASK_ID '$1 % k == 0 {s += $1; n++} END {print s / n}' /scratch/survey/values.txt)
echo "$SLURM_ARRAY_TASK_ID,$mean" >>out/rows.csv
echo "$mean" >out/mean-$SLURM_ARRAY_TASK_ID.txt
echo "mean = $mean"
""",
    "analyze.sh": """#!/bin/bash
#SBATCH --job-name=analyze --time=5
sort -n out/rows.csv | cat out/sum.txt - >out/report.txt
echo "rows = $(wc -l <out/rows.csv)"
""",
    "sum.c": r"""#include <mpi.h>
#include <stdio.h>
int main (int argc, char **argv)
{
  int rank, size;
  long value, own = 0, total;
  MPI_Init (&argc, &argv);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  MPI_Comm_size (MPI_COMM_WORLD, &size);
  FILE *file = fopen (argv[1], "r");
  for (int i = 0; fscanf (file, "%ld", &value) == 1; i++)
    own += i % size == rank ? value : 0;
  MPI_Reduce (&own, &total, 1, MPI_LONG, MPI_SUM, 0, MPI_COMM_WORLD);
  if (rank == 0)
    printf ("total = %ld\n", total);
  return MPI_Finalize ();
}
""",
}
LOCAL_RUN = f"""cp -r survey local; cd local; mkdir out; export WORK_S=0
srun () {{ mpirun --allow-run-as-root --oversubscribe -np 2 "$@"; }}
. ./sum.sh
for i in $(seq {N_TASKS}); do SLURM_ARRAY_TASK_ID=$i ./sweep.sh; done
./analyze.sh"""


def query(lab, arguments, host=None):
    line = f"infinity {arguments} --json"
    return json.loads(lab.remote(host, line) if host else lab.type(line))


def mount_scratch(lab):
    add_scratch(lab)
    lab.type("mkdir -p disk /scratch/survey; mount --bind disk /scratch/survey")


def list_running(lab, host):
    return [lease["job-name"] for lease in query(lab, "host leases", host) if lease["state"] == "running"]


def read_outputs(lab, folder):
    """The order of appended rows depends on the hosts."""
    return lab.type(f"cd {folder}/out; sort -n rows.csv; grep -r --exclude=rows.csv . | sort")


def deploy(lab):
    mount_scratch(lab)
    lab.install(lab.archive)
    lab.deploy(*HOSTS)
    lab.type("infinity host stop")
    lab.await_hosts(HOSTS)


def launch(lab):
    for name, text in FILES.items():
        lab.write(f"survey/{name}", text)
    lab.type(f"""cp -r {lab.path}/survey .; seq 7 7 70000 >/scratch/survey/values.txt
        cd survey; git init -q; mpicc -o sum sum.c""")
    lab.local_answers = lab.type(LOCAL_RUN).splitlines()
    line = f"env PATH={HOME}/.local/bin:/usr/bin infinity slurm ./launch.sh"
    shown = terminal.converse(lab, "oak", f"{HOME}/survey", line, lambda _: "y\n")
    print("".join(f"# {line}\n" for line in shown.splitlines()), end="")
    assert "/scratch/survey" in shown and shown.lower().count("[y/n]") == 1, shown


def switch_off(lab):
    poll(lambda: "You can switch off" in lab.type("infinity status"), lambda: lab.type("infinity status"))
    lab.standby = query(lab, "status")["standby"]["name"]
    lab.type("infinity daemon stop")
    lab.control("kill", "oak")
    lab.desk = lab.outsider


def night(lab):
    victim, owned = (host for host in HOSTS if host != lab.standby)
    poll(lambda: list_running(lab, victim), lambda: f"{victim} runs nothing")
    lab.control("kill", victim)
    poll(lambda: list_running(lab, owned), lambda: f"{owned} runs nothing")
    lab.remote(owned, 'echo 100 0 >"$INFINITY_LOAD"')
    poll(lambda: not list_running(lab, owned), lambda: f"the owner of {owned} has not got it back")
    lab.remote(owned, 'echo 0 0 >"$INFINITY_LOAD"')

    def list_ended():
        return [row.get("job-name") for host in (lab.standby, owned) for row in query(lab, "host history", host)]

    poll(lambda: "analyze-1" in list_ended(), list_ended)
    lab.control("boot", victim)
    lab.start_sshd(victim)


def morning(lab):
    lab.control("boot", "oak")
    lab.desk = "oak"
    mount_scratch(lab)
    lab.type("infinity job wait sum-1 sweep-1 analyze-1")
    expect(read_outputs(lab, "survey"), read_outputs(lab, "local"))
    rows = json.loads(lab.type("cd survey; infinity table --json"))
    answers = sorted((name, float(value)) for row in rows for name, value in row["answers"].items() if value is not None)
    expect(answers, sorted((line.split()[0], float(line.split()[-1])) for line in lab.local_answers))


def credits_add_up(lab):
    def sum_accounts():
        accounts = [query(lab, "credits", host) for host in (None, *HOSTS)]
        return (sum(account["escrowed"] for account in accounts),
                sum(account["paid"] - account["earned"] for account in accounts))

    await_value(sum_accounts, (0, 0))
    lab.type("infinity credits audit")


def main():
    steps = [deploy, launch, switch_off, night, morning, credits_add_up]
    if not can_run():
        return
    os.environ["LC_ALL"] = "C.UTF-8"
    for name in "INFINITY_NO_STANDBY", "INFINITY_TIMEOUT_SCALE":
        os.environ.pop(name, None)
    dht_grid.TIMEOUT_S = 600
    print(f"1..{len(steps)}")
    with SshLab(sys.argv[1], 9) as lab:
        for number, step in enumerate(steps, 1):
            step(lab)
            print(f"ok {number} {step.__name__}", flush=True)


if __name__ == "__main__":
    main()
