#!/usr/bin/env python3
"""Compares MPI between lab hosts with plain mpiexec: over direct sockets, with and without
encryption, and forwarded. It also times a whole run beside mpiexec over SSH."""

import argparse
import json
import os
import pathlib
import re
import shutil
import statistics
import sys
import time
from collections.abc import Iterator

import openssh
import references
import rows
from lab_grid import SUBMITTER, LabGrid, run
from plain_mpi import remote_shell, write_agent

HERE = pathlib.Path(__file__).resolve().parent
HPCC_INPUT = pathlib.Path("/usr/share/doc/hpcc/examples/_hpccinf.txt")

# The paths that messages take. `infinity job show` has the same names for the first three.
ENCRYPTED = "direct sockets, encrypted"
UNENCRYPTED = "direct sockets, unencrypted"
FORWARDED = "forwarded"
ONE_HOST = "one host"
PLAIN = "plain mpiexec"
OVER_SSH = "mpiexec over SSH"


def by_infinity(lab, hosts, path, command):
    return [*lab.enter(SUBMITTER), lab.infinity, "run", "--quiet", "--no-software",
            *(["--unencrypted"] if path == UNENCRYPTED else []),
            "--host", ",".join(dict.fromkeys(hosts)), "-n", str(len(hosts)), *command]


def by_mpiexec(lab, hosts, command, shell=None):
    """Returns a tuned mpiexec command. Ranks are unbound because each host sees all cores, yield
    when they outnumber the cores, and poll their sockets as often as a job's ranks do."""
    is_crowded = len(hosts) > len(os.sched_getaffinity(0))
    return [*lab.enter(SUBMITTER, "--net", "--uts"), f"TMPDIR={lab.directory}", "mpiexec", "--allow-run-as-root",
            *(shell or remote_shell(write_agent(lab))), "--mca", "mpi_event_tick_rate", "5" if len(set(hosts)) > 1 else "-1",
            "--bind-to", "none", "--mca", "pml", "ob1", "--mca", "btl", "self,vader,tcp", "--mca", "mpi_yield_when_idle", str(int(is_crowded)),
            "-x", "OMP_NUM_THREADS=1", "--wdir", lab.directory, "--host", ",".join(hosts), *command]


def run_job(lab, hosts, path, command, text_input):
    """Returns a job's output."""
    for host in set(hosts):
        lab.on(host, lab.infinity, "host", "set", "--direct-sockets", "no" if path == FORWARDED else "yes")
    printed = run(by_infinity(lab, hosts, path, command), text_input)
    check_path(lab, path)
    return printed


def check_path(lab: LabGrid, path: str) -> None:
    """Exits unless the last job took `path`."""
    job = max(json.loads(lab.on(SUBMITTER, lab.infinity, "jobs", "--all", "--json")), key=lambda each: each["submitted-unix"])
    job = json.loads(lab.on(SUBMITTER, lab.infinity, "job", "show", "--json", job["id"]))
    if path != ONE_HOST and job["network"].partition(":")[0] != path:
        sys.exit(f"expected {path}, but the job's network was {job['network']}")


def in_turn(options, lab, hosts, paths, command, text_input=""):
    """Returns, for each round, the output by path. `hosts` has an entry for each rank."""
    rounds = []
    for _ in range(options.rounds):
        printed = {path: run_job(lab, hosts, path, command, text_input) for path in paths}
        printed[PLAIN] = run(by_mpiexec(lab, hosts, command), text_input)
        rounds.append(printed)
    return rounds


def compare(rounds, what, unit, limits, label, convert=float, against=PLAIN):
    """Yields a row for each path that ran, from the number that follows the label in its output."""
    def list_values(path):
        return [convert(re.search(label + r" ([\d.]+)", printed[path])[1]) for printed in rounds]

    reference = list_values(against)
    for path in limits:
        ours = list_values(path)
        yield rows.Row(f"{what}, {path}; {against}", unit, statistics.median(ours), statistics.median(reference),
                       statistics.median(a / b for a, b in zip(ours, reference)), limits[path], ours, reference)


def probe(options):
    program = os.path.join(os.path.abspath(options.build_dir), "tests", "bench", "job-network-probe")
    return [program, "mpi-short" if options.short else "mpi"]


def round_trips(options, lab, hosts):
    small = {ENCRYPTED: "<= 1.3", UNENCRYPTED: "<= 1.5", FORWARDED: "<= 25"}
    large = {ENCRYPTED: "<= 1.8", UNENCRYPTED: "<= 1.5", FORWARDED: "<= 25"}
    rounds = in_turn(options, lab, hosts, small, probe(options))
    yield from compare(rounds, "1-byte round trip", "us", small, "mpi_us")
    yield from compare(rounds, "1 MiB round trip", "us", large, "mpi_mib_s", lambda rate: 2e6 / float(rate))


def lammps(options, lab, hosts, limits, encryption_limit=None):
    melt = (HERE / "in.melt").read_text("utf-8")
    if options.short:
        melt = melt.replace("run 250", "run 25")
    rounds = in_turn(options, lab, hosts, limits, [shutil.which("lmp"), "-log", "none"], melt)
    yield from compare(rounds, f"LAMMPS melt, {len(hosts)} ranks", "s", limits, "Loop time of")
    if encryption_limit:
        yield from compare(rounds, f"LAMMPS melt, {len(hosts)} ranks", "s", {ENCRYPTED: encryption_limit}, "Loop time of",
                           against=UNENCRYPTED)


def hpc_challenge(options: argparse.Namespace, lab: LabGrid, hosts: list[str]) -> Iterator[rows.Row]:
    """Times whole commands with default settings. The benchmark's FFT is an all-to-all exchange."""
    def run_timed(command: list[str]) -> str:
        report.unlink(missing_ok=True)
        began = time.monotonic()
        run(command)
        elapsed = time.monotonic() - began
        text = report.read_text("ascii").replace("=", " ")
        if "Success 1" not in text:
            sys.exit(f"hpcc found a wrong result: {' '.join(command)}")
        return f"{text}\nelapsed {elapsed}"

    report = pathlib.Path(lab.directory, "hpccoutf.txt")
    problem = re.sub(r"(?m)^\d+( +Ps)", r"1\1", HPCC_INPUT.read_text("ascii"))  # for two ranks, not four
    report.with_name("hpccinf.txt").write_text(problem, "ascii")
    for host in hosts:
        lab.on(host, lab.infinity, "host", "set", "--direct-sockets", "yes")
    ours = [*lab.enter(SUBMITTER), "env", "-C", lab.directory, lab.infinity, "run", "--quiet", "--host", ",".join(hosts),
            "-n", "2", "--input", "hpccinf.txt", "hpcc"]
    with openssh.Servers(lab, hosts) as servers:
        theirs = by_mpiexec(lab, [lab.addresses[host] for host in hosts], ["hpcc"],
                            remote_shell("ssh", f"-F {servers.client_config}"))
        rounds = [{ENCRYPTED: run_timed(ours), OVER_SSH: run_timed(theirs)} for _ in range(options.rounds)]
    check_path(lab, ENCRYPTED)
    yield from compare(rounds, "HPC Challenge, its FFT", "Gflop/s", {ENCRYPTED: ">= 0.7"}, "MPIFFT_Gflops", against=OVER_SSH)
    yield from compare(rounds, "HPC Challenge, whole command", "s", {ENCRYPTED: "<= 1.3"}, "elapsed", against=OVER_SSH)


def measure(options, lab):
    one, two, four = lab.hosts[1:2] * 2, lab.hosts[1:3], lab.hosts[1:5]
    yield from round_trips(options, lab, two)
    yield from lammps(options, lab, two, {ENCRYPTED: "<= 1.2", UNENCRYPTED: "<= 1.25", FORWARDED: "<= 3"})
    if options.short:
        return
    yield from lammps(options, lab, four, {ENCRYPTED: "<= 1.6", UNENCRYPTED: "<= 1.6", FORWARDED: "<= 3.5"}, "<= 1.2")
    yield from lammps(options, lab, one, {ONE_HOST: "<= 1.15"})
    yield from hpc_challenge(options, lab, two)

    for host in two:
        lab.control("rate", host, "1000")
    limits = {ENCRYPTED: ">= 0.7", FORWARDED: ">= 0.7"}
    rounds = in_turn(options, lab, two, limits, probe(options))
    yield from compare(rounds, "messages of 1 MiB at 1 Gbit/s", "MiB/s", limits, "stream_mib_s")


def main():
    parser = rows.parser(__doc__, rounds=11)
    parser.add_argument("--install", action="store_true", help="install missing packages (needs root)")
    parser.add_argument("--short", action="store_true", help="measure only two hosts, with a tenth of the work")
    options = parser.parse_args()
    references.require(options.install, "lammps", *([] if options.short else ["hpcc"]))
    if not options.short:
        openssh.ensure(options.install)

    with LabGrid(options.build_dir, 3 if options.short else 5, policy=["--slots", "2"]) as lab:
        table = list(measure(options, lab))
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
