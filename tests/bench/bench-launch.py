#!/usr/bin/env python3
"""Compares the launch of a trivial MPI program on four hosts with mpiexec, over OpenSSH and over
nsenter. Also measures each further mpirun in a job script."""

import os
import statistics
import subprocess
import sys
import time

import openssh
import rows
from lab_grid import SUBMITTER, LabGrid
from plain_mpi import remote_shell, write_agent

WARM_UPS = 2
# Prints the seconds per call. The first call loads the program from disk, so it does not count.
SCRIPT = """#!/bin/bash
#SBATCH --nodes={n_hosts}
#SBATCH --ntasks-per-node=1
set -e
mpirun ./trivial-mpi >/dev/null
began=$(date +%s%N)
for i in 1 2 3 4; do mpirun ./trivial-mpi >/dev/null; done
echo $((($(date +%s%N) - began) / 4))e-9
"""


def seconds(command):
    """Returns the command's wall time."""
    began = time.monotonic()
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    took = time.monotonic() - began
    if done.returncode != 0:
        sys.exit(f"{' '.join(command)}: exit status {done.returncode}\n{done.stdout}")
    return took


def mpiexec(lab, program, *options):
    hosts = [host for host in lab.hosts if host != SUBMITTER]
    as_root = ["--allow-run-as-root"] if os.geteuid() == 0 else []
    return ["mpiexec", *as_root, *options, "--host", ",".join(hosts), "-np", str(len(hosts)), program]


def seconds_in_script(lab, program):
    """Returns the wall time of one mpirun in a job script."""
    prepare = ('mkdir -p /tmp/script && cd /tmp/script && cp "$1" . && printf %s "$2" >job.sh '
               '&& exec "$3" run -q ./job.sh')
    return float(subprocess.run(
        [*lab.enter(SUBMITTER), "sh", "-c", prepare, "sh", program,
         SCRIPT.format(n_hosts=lab.n_hosts - 1), lab.infinity],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True).stdout)


def measure(options, lab, ssh_config):
    program = os.path.join(os.path.abspath(options.build_dir), "tests", "bench", "trivial-mpi")
    run = [*lab.enter(SUBMITTER), lab.infinity, "run", "--nodes", str(lab.n_hosts - 1)]
    commands = {
        "infinity": [*run, program],
        "ssh": [*lab.enter(SUBMITTER), *mpiexec(lab, program, *remote_shell("ssh", f"-F {ssh_config}"))],
        # Run this apart from the other job, whose hosts may still be cleaning up.
        "separate": [*run, "--separate-folders", program],
        # The agent finds the hosts through the real /proc, so mpiexec enters only the submitter's
        # network and UTS namespaces.
        "agent": [*lab.enter(SUBMITTER, "--net", "--uts"),
                  *mpiexec(lab, program, *remote_shell(write_agent(lab)))],
    }
    if not lab.shares_folders():
        del commands["separate"]
    for command in commands.values():
        for _ in range(WARM_UPS):
            seconds(command)
    return [{side: seconds(command) for side, command in commands.items()}
            | {"script": seconds_in_script(lab, program)}
            for _ in range(options.rounds)]


def row(rounds, side, what, limit, ours="infinity"):
    return rows.Row(
        f"a trivial MPI program on 4 hosts; {what}", "s",
        statistics.median(times[ours] for times in rounds),
        statistics.median(times[side] for times in rounds),
        statistics.median(times[ours] / times[side] for times in rounds), limit)


def main():
    parser = rows.parser(__doc__)
    parser.add_argument("--install", action="store_true", help="install OpenSSH's server if it is missing")
    options = parser.parse_args()
    openssh.ensure(options.install)
    with LabGrid(options.build_dir) as lab:
        with openssh.Servers(lab, [host for host in lab.hosts if host != SUBMITTER]) as servers:
            rounds = measure(options, lab, servers.client_config)
    table = [row(rounds, "ssh", "mpiexec over OpenSSH", "<= 0.8"),
             row(rounds, "agent", "mpiexec over nsenter (no login)", "<= 1.5"),
             row(rounds, "ssh", "each further mpirun in a script; over OpenSSH", "<= 0.5", "script")]
    if "separate" in rounds[0]:
        more_ms = statistics.median(1000 * (times["infinity"] - times["separate"]) for times in rounds)
        table.append(rows.Row("launch overhead of the shared folder", "ms", more_ms, None, None, "<= 100"))
    else:
        print("skipped the shared folder, because /dev/fuse is not accessible to all users; see tests/with-fuse.sh", file=sys.stderr)
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
