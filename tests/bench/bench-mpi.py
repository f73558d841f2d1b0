#!/usr/bin/env python3
"""Compares MPI between lab hosts with plain mpiexec, over direct sockets and forwarded. Direct
sockets are unencrypted if the kernel has not loaded its tls module."""

import json
import os
import re
import shutil
import statistics
import sys

import rows
from lab_grid import SUBMITTER, LabGrid, run
from plain_mpi import remote_shell, write_agent

LOOP_TIME = "Loop time of"
HAS_TLS = os.path.exists("/proc/net/tls_stat")
DIRECT = "direct sockets, " + ("encrypted" if HAS_TLS else "unencrypted")


def by_infinity(lab, hosts, command):
    return [*lab.enter(SUBMITTER), lab.infinity, "run", "--quiet", *([] if HAS_TLS else ["--unencrypted"]),
            "--host", ",".join(dict.fromkeys(hosts)), "-n", str(len(hosts)), *command]


def by_mpiexec(lab, hosts, command):
    """Returns a tuned mpiexec command. Ranks are unbound because each host sees all cores, yield
    when they outnumber the cores, and poll their sockets as often as a job's ranks do."""
    is_crowded = len(hosts) > len(os.sched_getaffinity(0))
    return [*lab.enter(SUBMITTER, "--net", "--uts"), f"TMPDIR={lab.directory}", "mpiexec", "--allow-run-as-root",
            *remote_shell(write_agent(lab)), "--mca", "mpi_event_tick_rate", "5" if len(set(hosts)) > 1 else "-1",
            "--bind-to", "none", "--mca", "pml", "ob1", "--mca", "btl", "self,vader,tcp", "--mca", "mpi_yield_when_idle", str(int(is_crowded)),
            "-x", "OMP_NUM_THREADS=1", "--wdir", lab.directory, "--host", ",".join(hosts), *command]


def in_turn(options, lab, hosts, path, command, text_input=""):
    """Returns the output of both sides for each round. `hosts` has an entry for each rank."""
    sides = by_infinity(lab, hosts, command), by_mpiexec(lab, hosts, command)
    rounds = [[run(side, text_input) for side in sides] for _ in range(options.rounds)]
    job = max(json.loads(lab.on(SUBMITTER, lab.infinity, "jobs", "--all", "--json")), key=lambda each: each["submitted-unix"])
    job = json.loads(lab.on(SUBMITTER, lab.infinity, "job", "show", "--json", job["id"]))
    if len(set(hosts)) > 1 and not job["network"].startswith(path):
        sys.exit(f"expected {path}, but the job's network was {job['network']}")
    return rounds


def row(rounds, what, unit, limit, label, convert=float):
    """Returns a row from the number that follows the label in each side's output."""
    ours, reference = ([convert(re.search(label + r" ([\d.]+)", printed[side])[1]) for printed in rounds]
                       for side in (0, 1))
    return rows.Row(f"{what}; plain mpiexec", unit, statistics.median(ours), statistics.median(reference),
                    statistics.median(a / b for a, b in zip(ours, reference)), limit, ours, reference)


def round_trips(options, lab, hosts, path, limit):
    rounds = in_turn(options, lab, hosts, path, probe(options))
    yield row(rounds, f"1-byte round trip, {path}", "us", limit, "mpi_us")
    yield row(rounds, f"1 MiB round trip, {path}", "us", limit, "mpi_mib_s", lambda rate: 2e6 / float(rate))


def lammps(options, lab, hosts, path, limit):
    what = f"LAMMPS melt, {len(hosts)} ranks, {path}"
    if not shutil.which("lmp"):
        return rows.Row(what, "s", None, None, None, limit, reference_note="sudo apt install lammps")
    with open(os.path.join(os.path.dirname(__file__), "in.melt"), encoding="utf-8") as melt:
        rounds = in_turn(options, lab, hosts, path, [shutil.which("lmp"), "-log", "none"], melt.read())
    return row(rounds, what, "s", limit, LOOP_TIME)


def probe(options):
    return [os.path.join(os.path.abspath(options.build_dir), "tests", "bench", "job-network-probe"), "mpi"]


def measure(options, lab):
    one, two, four = lab.hosts[1:2] * 2, lab.hosts[1:3], lab.hosts[1:5]
    yield from round_trips(options, lab, two, DIRECT, "<= 1.5")
    yield lammps(options, lab, two, DIRECT, "<= 1.25")
    yield lammps(options, lab, four, DIRECT, "<= 1.25")
    yield lammps(options, lab, one, "one host", "<= 1.15")

    for host in four:
        lab.on(host, lab.infinity, "host", "set", "--direct-sockets", "no")
    yield from round_trips(options, lab, two, "forwarded", "<= 25")
    yield lammps(options, lab, two, "forwarded", "<= 3")
    yield lammps(options, lab, four, "forwarded", "<= 3.5")
    for host in two:
        lab.control("rate", host, "1000")
    rounds = in_turn(options, lab, two, "forwarded", probe(options))
    yield row(rounds, "messages of 1 MiB at 1 Gbit/s, forwarded", "MiB/s", ">= 0.7", "stream_mib_s")


def main():
    options = rows.parser(__doc__, rounds=11).parse_args()
    with LabGrid(options.build_dir, policy=["--slots", "2"]) as lab:
        table = list(measure(options, lab))
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
