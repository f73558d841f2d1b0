#!/usr/bin/env python3
"""Compares MPI between lab hosts with a minimal TLS tunnel (ping-pong) and with plain mpiexec
(LAMMPS, and streaming at 1 Gbit/s)."""

import os
import re
import shutil
import statistics
import sys

import rows
import tls_tunnel
from lab_grid import SUBMITTER, LabGrid, run
from plain_mpi import remote_shell, write_agent

LOOP_TIME = "Loop time of"


def by_infinity(lab, n_hosts, *command):
    return [*lab.enter(SUBMITTER), lab.infinity, "run", "--quiet", "--host", ",".join(lab.hosts[1:1 + n_hosts]), *command]


def by_mpiexec(lab, n_hosts, *command):
    """Returns a tuned mpiexec command. Ranks are unbound because each host sees all cores, yield
    when they outnumber the cores, and poll their sockets as often as a job's ranks do."""
    is_crowded = n_hosts > len(os.sched_getaffinity(0))
    return [*lab.enter(SUBMITTER, "--net", "--uts"), f"TMPDIR={lab.directory}", "mpiexec", "--allow-run-as-root",
            *remote_shell(write_agent(lab)), "--mca", "mpi_event_tick_rate", "5",
            "--bind-to", "none", "--mca", "pml", "ob1", "--mca", "btl", "self,tcp", "--mca", "mpi_yield_when_idle", str(int(is_crowded)),
            "-x", "OMP_NUM_THREADS=1", "--wdir", lab.directory, "--host", ",".join(lab.hosts[1:1 + n_hosts]), *command]


def in_turn(options, ours, reference, text_input=""):
    """Returns the output of both commands for each round."""
    return [(run(ours, text_input), run(reference, text_input)) for _ in range(options.rounds)]


def row(rounds, what, unit, limit, *labels):
    """Returns a row from the numbers that follow the labels in each side's output."""
    ours, reference = ([float(re.search(label + r" ([\d.]+)", printed[side])[1]) for printed in rounds]
                       for side, label in enumerate(labels))
    return rows.Row(what, unit, statistics.median(ours), statistics.median(reference),
                    statistics.median(a / b for a, b in zip(ours, reference)), limit, ours, reference)


def measure(options, lab):
    programs = os.path.join(os.path.abspath(options.build_dir), "bench")
    probe = [os.path.join(programs, "job-network-probe"), "mpi"]
    rounds = in_turn(options, by_infinity(lab, 2, *probe), tls_tunnel.command(lab, options.build_dir, *lab.hosts[1:3]))
    yield row(rounds, "1-byte round trip; minimal TLS tunnel", "us", "<= 2", "mpi_us", "tunnel_us")
    yield row(rounds, "1 MiB ping-pong; minimal TLS tunnel", "MiB/s", ">= 0.7", "mpi_mib_s", "tunnel_mib_s")

    with open(os.path.join(os.path.dirname(__file__), "in.melt"), encoding="utf-8") as file:
        melt = file.read()
    lammps = [shutil.which("lmp"), "-log", "none"]
    for n_hosts, limit in ((2, "<= 3"), (4, "<= 3.5")):
        what = f"LAMMPS melt on {n_hosts} hosts; plain mpiexec"
        if lammps[0]:
            rounds = in_turn(options, by_infinity(lab, n_hosts, *lammps), by_mpiexec(lab, n_hosts, *lammps), melt)
            yield row(rounds, what, "s", limit, LOOP_TIME, LOOP_TIME)
        else:
            yield rows.Row(what, "s", None, None, None, limit, reference_note="sudo apt install lammps")

    for host in lab.hosts[1:3]:
        run([lab.infinity, "lab", "rate", "--name", lab.name, host, "1000"])
    rounds = in_turn(options, by_infinity(lab, 2, *probe), by_mpiexec(lab, 2, *probe))
    yield row(rounds, "messages of 1 MiB at 1 Gbit/s; plain mpiexec", "MiB/s", ">= 0.7", "stream_mib_s", "stream_mib_s")


def main():
    options = rows.arguments(__doc__)
    with LabGrid(options.build_dir) as lab:
        table = list(measure(options, lab))
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
